package io.quorate.raftqueue.fitness;

import io.quorate.link.v1.NodeFitness;
import io.quorate.link.v1.Ping;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * What a node says of itself in its pings.
 *
 * @param ailments empty if the node is fit
 * @param strains the ailments that the node has, or has come near to a moment ago
 * @param groupsSatOut the groups whose replica on the node sits out
 * @param isOnProbation whether the node sits out, or has done so too recently to be given a shard
 * @param incarnation rises with every start of the node; 0 if it is unknown
 * @param steadyMs since its process or its disk last paused, or a replica sat out, up to {@link
 *     #LONG_STEADY_MS}. A node that hears the report also counts from the last gap between two
 *     reports
 */
public record FitnessReport(
    Set<Ailment> ailments,
    Set<Ailment> strains,
    Set<Integer> groupsSatOut,
    boolean isOnProbation,
    long incarnation,
    long steadyMs) {

  /** A longer time of steadiness makes no difference. A process begins with it. */
  public static final long LONG_STEADY_MS = 600_000;

  public static final FitnessReport FIT = new FitnessReport(Set.of(), Set.of(), Set.of(), false);

  public FitnessReport {
    ailments = Set.copyOf(ailments);
    strains = Set.copyOf(strains);
    groupsSatOut = Set.copyOf(groupsSatOut);
    steadyMs = Math.max(0, Math.min(steadyMs, LONG_STEADY_MS));
  }

  public FitnessReport(
      Set<Ailment> ailments,
      Set<Ailment> strains,
      Set<Integer> groupsSatOut,
      boolean isOnProbation) {
    this(ailments, strains, groupsSatOut, isOnProbation, 0, LONG_STEADY_MS);
  }

  public static FitnessReport fromPing(Ping ping) {
    NodeFitness sent = ping.getFitness();
    return new FitnessReport(
        decode(sent.getAilmentsList()),
        decode(sent.getStrainsList()),
        Set.copyOf(sent.getGroupsSatOutList()),
        sent.getOnProbation(),
        sent.getIncarnation(),
        sent.getSteadyMs());
  }

  public NodeFitness toMessage() {
    return NodeFitness.newBuilder()
        .addAllAilments(encode(ailments))
        .addAllStrains(encode(strains))
        .addAllGroupsSatOut(groupsSatOut)
        .setOnProbation(isOnProbation)
        .setIncarnation(incarnation)
        .setSteadyMs(steadyMs)
        .build();
  }

  private static List<NodeFitness.Ailment> encode(Set<Ailment> ailments) {
    if (ailments.isEmpty()) {
      return List.of();
    }
    return ailments.stream().map(ailment -> NodeFitness.Ailment.valueOf(ailment.name())).toList();
  }

  /** Leaves out what only a later release knows. */
  private static Set<Ailment> decode(List<NodeFitness.Ailment> sent) {
    if (sent.isEmpty()) {
      return Set.of();
    }
    Set<Ailment> known = EnumSet.allOf(Ailment.class);
    known.removeIf(ailment -> !sent.contains(NodeFitness.Ailment.valueOf(ailment.name())));
    return known;
  }

  /** The same report with other strains. */
  public FitnessReport withStrains(Set<Ailment> others) {
    return new FitnessReport(ailments, others, groupsSatOut, isOnProbation, incarnation, steadyMs);
  }

  /** The same report of a node that sits out in these groups too. */
  public FitnessReport withGroupsSatOut(List<Integer> further) {
    Set<Integer> all = new HashSet<>(groupsSatOut);
    all.addAll(further);
    return new FitnessReport(ailments, strains, all, true, incarnation, steadyMs);
  }

  public FitnessReport withIncarnation(long number) {
    return new FitnessReport(ailments, strains, groupsSatOut, isOnProbation, number, steadyMs);
  }

  public FitnessReport withSteadyMs(long ms) {
    return new FitnessReport(ailments, strains, groupsSatOut, isOnProbation, incarnation, ms);
  }
}
