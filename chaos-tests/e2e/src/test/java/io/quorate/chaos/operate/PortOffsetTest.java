package io.quorate.chaos.operate;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PortOffsetTest {

  @Test
  void clustersThatHaveNotStartedShareNoPort() {
    List<PortOffset> offsets = Stream.generate(PortOffset::reserve).limit(10).toList();
    offsets.forEach(PortOffset::close);

    assertThat(offsets).flatMap(PortOffset::ports).doesNotHaveDuplicates();
  }
}
