package io.quorate.admin.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.admin.v1.AccessServiceGrpc;
import io.quorate.admin.v1.BridgeServiceGrpc;
import io.quorate.admin.v1.ClientServiceGrpc;
import io.quorate.admin.v1.ClusterServiceGrpc;
import io.quorate.admin.v1.DefinitionsServiceGrpc;
import io.quorate.admin.v1.ExchangeServiceGrpc;
import io.quorate.admin.v1.MessageServiceGrpc;
import io.quorate.admin.v1.MigrationServiceGrpc;
import io.quorate.admin.v1.PolicyServiceGrpc;
import io.quorate.admin.v1.QueueServiceGrpc;
import io.quorate.admin.v1.ShardServiceGrpc;
import io.quorate.admin.v1.StreamServiceGrpc;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class AuthorizationTest {

  @Test
  void eachMethodHasALine() {
    assertThat(
            Stream.of(
                    AccessServiceGrpc.getServiceDescriptor(),
                    BridgeServiceGrpc.getServiceDescriptor(),
                    ClientServiceGrpc.getServiceDescriptor(),
                    ClusterServiceGrpc.getServiceDescriptor(),
                    DefinitionsServiceGrpc.getServiceDescriptor(),
                    MigrationServiceGrpc.getServiceDescriptor(),
                    ExchangeServiceGrpc.getServiceDescriptor(),
                    MessageServiceGrpc.getServiceDescriptor(),
                    PolicyServiceGrpc.getServiceDescriptor(),
                    QueueServiceGrpc.getServiceDescriptor(),
                    ShardServiceGrpc.getServiceDescriptor(),
                    StreamServiceGrpc.getServiceDescriptor())
                .flatMap(service -> service.getMethods().stream())
                .map(method -> method.getFullMethodName().replace("quorate.admin.v1.", "")))
        .containsExactlyInAnyOrderElementsOf(Authorization.RIGHTS.keySet());
  }
}
