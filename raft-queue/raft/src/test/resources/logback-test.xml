<?xml version="1.0" encoding="UTF-8"?>
<configuration>
  <include resource="io/quorate/raftqueue/logback-ratis.xml"/>
  <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{30} [%thread] %msg%n</pattern>
    </encoder>
  </appender>
  <root level="WARN">
    <appender-ref ref="out"/>
  </root>
  <logger name="io.quorate" level="INFO"/>
  <logger name="io.quorate.raftqueue.shard" level="WARN"/>
  <logger name="org.apache.ratis.util.JmxRegister" level="OFF"/>
</configuration>
