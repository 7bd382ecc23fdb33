<?xml version="1.0" encoding="UTF-8"?>
<!--
  Levels for Apache Ratis, to be included in a node's logback configuration:
  <include resource="io/quorate/raftqueue/logback-ratis.xml"/>.
  Peers that are down, elections and nodes that start later are ordinary: Ratis reports them with warnings by the
  second, and some with stack traces. Quorate reports by itself what an operator needs to know.
-->
<included>
  <logger name="org.apache.ratis" level="WARN"/>
  <!-- A peer that is down or paused: a line per heartbeat. -->
  <logger name="org.apache.ratis.grpc.server" level="ERROR"/>
  <logger name="org.apache.ratis.server.leader.LogAppender" level="ERROR"/>
  <logger name="org.apache.ratis.server.leader.LogAppenderDaemon" level="ERROR"/>
  <!-- Elections, leadership lost and won, requests of peers whose term is old. -->
  <logger name="org.apache.ratis.server.RaftServer" level="ERROR"/>
  <logger name="org.apache.ratis.server.RaftServer$Division" level="ERROR"/>
  <logger name="org.apache.ratis.server.impl.LeaderElection" level="ERROR"/>
  <logger name="org.apache.ratis.server.impl.FollowerState" level="ERROR"/>
  <logger name="org.apache.ratis.server.impl.TransferLeadership" level="ERROR"/>
  <logger name="org.apache.ratis.util.JvmPauseMonitor" level="ERROR"/>
  <!-- A port that is taken: RatisNode.start says so. -->
  <logger name="org.apache.ratis.grpc.server.GrpcServicesImpl" level="OFF"/>
  <logger name="org.apache.ratis.util.LifeCycle" level="OFF"/>
  <!-- An entry that cannot be written, with a stack trace: RatisGroup says so, and the node stops. -->
  <logger name="org.apache.ratis.server.raftlog.RaftLog" level="OFF"/>
  <!-- The members cannot be written: VoteFiles sees that, and the node stops. -->
  <logger name="org.apache.ratis.server.storage.RaftStorage" level="OFF"/>
  <!-- Closing while peers are down. -->
  <logger name="org.apache.ratis.grpc.GrpcUtil" level="ERROR"/>
  <!-- Channels that were still connecting when a node closed. -->
  <logger name="org.apache.ratis.thirdparty.io.grpc" level="ERROR"/>
</included>
