<?xml version="1.0" encoding="UTF-8"?>
<!-- Included by logback.xml when log.file is set. -->
<included>
  <appender name="FILE" class="io.quorate.node.lifecycle.FollowingFileAppender">
    <file>${quorate.log.file}</file>
    <rollingPolicy class="ch.qos.logback.core.rolling.SizeAndTimeBasedRollingPolicy">
      <fileNamePattern>${quorate.log.file}.%d{yyyy-MM-dd}.%i</fileNamePattern>
      <maxFileSize>100MB</maxFileSize>
      <maxHistory>10</maxHistory>
      <totalSizeCap>1GB</totalSizeCap>
    </rollingPolicy>
    <encoder class="io.quorate.node.lifecycle.LogEncoder">
      <format>${quorate.log.format:-text}</format>
    </encoder>
  </appender>
  <root>
    <appender-ref ref="FILE"/>
  </root>
</included>
