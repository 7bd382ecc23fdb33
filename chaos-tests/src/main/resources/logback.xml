<configuration>
  <!-- of the harness's process, not of the nodes: clients log every retry -->
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{0}: %msg%n</pattern>
    </encoder>
  </appender>
  <logger name="com.rabbitmq.client.impl.ForgivingExceptionHandler" level="OFF"/>
  <root level="ERROR">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>
