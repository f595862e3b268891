<?xml version="1.0" encoding="UTF-8"?>
<!-- To use another file, set SLUICE_LOGGING=FILE or add -Dlogback.configurationFile=FILE to JAVA_OPTS. -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %-28.28logger{0} %msg%replace( %kvp{NONE}){'^ $', ''}%n</pattern>
    </encoder>
  </appender>
  <logger name="io.javalin" level="WARN"/>
  <logger name="org.eclipse.jetty" level="WARN"/>
  <logger name="io.netty" level="WARN"/>
  <logger name="com.networknt" level="WARN"/>
  <logger name="org.apache.kafka" level="WARN"/>
  <root level="${SLUICE_LOG_LEVEL:-INFO}">
    <appender-ref ref="console"/>
  </root>
</configuration>
