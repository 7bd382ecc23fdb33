package io.quorate.raftqueue.queue.leader.turns;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ActTest {

  /**
   * The letters follow the order of the phases: d delays the act, r refuses it, and a dot admits
   * it.
   */
  @ParameterizedTest
  @CsvSource({
    "PUBLISH,   ......rr..",
    "RESERVE,   .r......r.",
    "DROP,      d.ddd.drd.",
    "DELIVER,   d.dddddrd.",
    "COMPARE,   ..dd......",
    "WITHDRAW,  r.r...r...",
    "CONSUME,   drdd..rrd.",
    "USE,       drdd..rr..",
    "PURGE,     drdd..r...",
    "REDEFINE,  drdd...rd.",
    "DRAIN,     drdd.d....",
    "INSPECT,   drdd......",
    "CANCEL,    d.dd......",
    "HAND_OVER, ......r...",
    "MAINTAIN,  ......r...",
    "EXPIRE,    ......rr..",
    "CLOSE,     .r......d.",
    "SEAL,      .d...dd...",
    "REST,      ..dddd..d."
  })
  void eachPhaseAdmitsDelaysOrRefusesEachAct(Act act, String expected) {
    List<Phase> obstacles = List.of(act.obstacles());

    assertThat(
            Arrays.stream(Phase.values())
                .map(phase -> act.isDelayedBy(phase) ? "d" : obstacles.contains(phase) ? "r" : ".")
                .collect(Collectors.joining()))
        .isEqualTo(expected);
    assertThat(obstacles).isSorted();
  }
}
