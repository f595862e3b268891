<?xml version="1.0" encoding="UTF-8"?>
<!-- To use another file, set SLUICE_LOGGING=FILE or add -Dlogback.configurationFile=FILE to JAVA_OPTS. -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <!-- Clients can put any text into messages, values and exceptions. Keep these rules in a copy of this file. -->
  <conversionRule conversionWord="escapedMsg" class="dev.sluice.app.logging.EscapedMessageConverter"/>
  <conversionRule conversionWord="escapedEx" class="dev.sluice.app.logging.EscapedThrowableConverter"/>
  <conversionRule conversionWord="escapedKvp" class="dev.sluice.app.logging.EscapedKeyValueConverter"/>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <filter class="dev.sluice.app.logging.AdminConnectionWarningFilter"/>
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level %logger{0} - %escapedMsg%escapedKvp%n%escapedEx</pattern>
    </encoder>
  </appender>
  <!-- Audit records are written whatever SLUICE_LOG_LEVEL is. -->
  <logger name="dev.sluice.AuditLog" level="INFO"/>
  <logger name="io.javalin" level="WARN"/>
  <logger name="org.eclipse.jetty" level="WARN"/>
  <logger name="io.netty" level="WARN"/>
  <logger name="com.networknt" level="WARN"/>
  <logger name="org.jose4j" level="WARN"/>
  <logger name="org.apache.kafka" level="WARN"/>
  <!-- Repeats, on every retry, the errors that Sluice reports when the request fails. -->
  <logger name="org.apache.kafka.clients.admin.internals.AdminMetadataManager" level="ERROR"/>
  <!-- Logs unredacted login and keystore errors, which Sluice reports itself. -->
  <logger name="org.apache.kafka.common.security" level="OFF"/>
  <!-- At debug level, the AWS login module and its HTTP client log session tokens. -->
  <logger name="software.amazon" level="WARN"/>
  <logger name="org.apache.http" level="WARN"/>
  <logger name="org.apache.hc" level="WARN"/>
  <root level="${SLUICE_LOG_LEVEL:-INFO}">
    <appender-ref ref="console"/>
  </root>
</configuration>
