<!-- Logging of all commands except server, servers and manager: errors only, to standard error.
     Standard output is reserved for data. -->
<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%-5level %logger{0} %msg%n</pattern>
    </encoder>
  </appender>

  <logger name="org.apache.ratis" level="OFF" />

  <root level="${RINGKV_LOG_LEVEL:-ERROR}">
    <appender-ref ref="console" />
  </root>
</configuration>
