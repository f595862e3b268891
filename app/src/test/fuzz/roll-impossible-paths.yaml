kafka:
  bootstrapServers: kafka-1.example:9092
  propertiesFile: "\u0000"
platform:
  command: { status: [a], restart: ["b\u0000"] }
configuration: { file: "\u0000\uD800" }
stateDir: "\u0000"
