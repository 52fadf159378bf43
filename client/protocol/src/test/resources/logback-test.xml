<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{30} %msg%n</pattern>
    </encoder>
  </appender>

  <!-- Tests with faults make Ratis report every refused request with a stack trace; -Dratis.log=INFO shows them. -->
  <logger name="org.apache.ratis" level="${ratis.log:-OFF}" />

  <root level="WARN">
    <appender-ref ref="console" />
  </root>
</configuration>
