<configuration>
  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{20} %msg%n%ex{5}</pattern>
    </encoder>
  </appender>
  <logger name="org.apache.ratis" level="WARN"/>
  <!-- several brokers in one process register their beans under the same names -->
  <logger name="org.apache.ratis.util.JmxRegister" level="OFF"/>
  <logger name="io.netty" level="WARN"/>
  <logger name="io.quorate.amqp" level="ERROR"/>
  <logger name="io.quorate.frontend" level="ERROR"/>
  <root level="WARN">
    <appender-ref ref="OUT"/>
  </root>
</configuration>
