package io.quorate.node.lifecycle;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.quorate.raftqueue.api.memory.ProcessMemory;
import io.quorate.raftqueue.thread.Activity;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.function.BooleanSupplier;
import javax.management.JMException;
import javax.management.ObjectName;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The heap and the native memory of this JVM. For one thread. */
final class JvmMemory implements MemoryRelease.Memory {

  private static final Logger LOG = LoggerFactory.getLogger(JvmMemory.class);

  /** Between bursts, a smaller heap has too little to return for the cost of a collection. */
  private static final long SMALL_HEAP_BYTES = 96L << 20;

  /** With less room G1 would mark the heap after each collection. */
  private static final int FREE_PERCENT = 50;

  private static final String MIN_FREE = "MinHeapFreeRatio";
  private static final String MAX_FREE = "MaxHeapFreeRatio";

  /** G1 spreads the work over at most so many collections. */
  private static final int MAX_COMPACTIONS = 8;

  /** Below half of the smallest region, from which an array would get a region of its own. */
  private static final int GARBAGE_BYTES = 120 << 10;

  /** A heap whose content has changed by less is still compact. */
  private static final long MIN_CHANGE_BYTES = 16L << 20;

  private final boolean isTight = ProcessMemory.ofThisJvm().isTight();

  /** The size of the heap after {@link #releaseAll}, which leaves one of about that size alone. */
  private long restingBytes;

  /** The content of the heap when it was last compacted. */
  private long compactBytes;

  /** Keeps the compiler from leaving out the allocation. */
  @SuppressWarnings("UnusedVariable")
  private volatile byte[] garbage = new byte[0];

  @Override
  public long collections() {
    return ManagementFactory.getGarbageCollectorMXBeans().stream()
        .mapToLong(GarbageCollectorMXBean::getCollectionCount)
        .sum();
  }

  @Override
  public boolean isIdle() {
    return Activity.PROCESS.isIdle();
  }

  @Override
  public void release() {
    if (heapBytes() > SMALL_HEAP_BYTES) {
      shrinkHeap(this::isWorthCompacting);
    }
    trimNativeMemory();
  }

  @Override
  public void releaseAll() {
    if (Math.abs(heapBytes() - restingBytes) > restingBytes / 5) {
      shrinkHeap(() -> true);
      restingBytes = isIdle() ? heapBytes() : 0; // work ends the compaction early
    }
    trimNativeMemory();
  }

  @Override
  public void releaseUnderLoad() {
    if (isTight) {
      trimNativeMemory();
    }
  }

  private boolean isWorthCompacting() {
    return Math.abs(usedBytes() - compactBytes) > MIN_CHANGE_BYTES
        && heapBytes() > SMALL_HEAP_BYTES;
  }

  /** G1 resizes the heap during a marking cycle, by the ratios that it has then. */
  private void shrinkHeap(BooleanSupplier shouldCompact) {
    HotSpotDiagnosticMXBean vm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    if (vm == null || !isOn(vm, "UseG1GC") || !isOn(vm, "ExplicitGCInvokesConcurrent")) {
      return; // a full collection can pause the node for long enough to cause an election
    }
    String usual = vm.getVMOption(MAX_FREE).getValue();
    int least = Integer.parseInt(vm.getVMOption(MIN_FREE).getValue());
    vm.setVMOption(MAX_FREE, Integer.toString(Math.max(least, FREE_PERCENT)));
    try {
      System.gc(); // returns when the cycle has ended
      if (shouldCompact.getAsBoolean() && compactOldRegions()) {
        System.gc();
        compactBytes = usedBytes();
      }
    } finally {
      vm.setVMOption(MAX_FREE, usual);
    }
  }

  private static long heapBytes() {
    return Runtime.getRuntime().totalMemory();
  }

  /**
   * A marking cycle frees only regions that are all garbage. The others wait for the collections
   * that follow, and an idle node has none. Returns false if the node has work.
   */
  private boolean compactOldRegions() {
    collectYoung(); // G1 only prepares in the first one
    long before = Long.MAX_VALUE;
    for (int i = 0; i < MAX_COMPACTIONS && usedBytes() < before - GARBAGE_BYTES; i++) {
      before = usedBytes();
      collectYoung();
    }
    return isIdle();
  }

  /** Java has no call for that, so this fills the young regions with garbage. */
  private void collectYoung() {
    long before = collections();
    for (long left = heapBytes(); left > 0 && collections() == before && isIdle(); ) {
      garbage = new byte[GARBAGE_BYTES];
      left -= GARBAGE_BYTES;
    }
    garbage = new byte[0];
  }

  private static long usedBytes() {
    return heapBytes() - Runtime.getRuntime().freeMemory();
  }

  private static boolean isOn(HotSpotDiagnosticMXBean vm, String option) {
    return Boolean.parseBoolean(vm.getVMOption(option).getValue());
  }

  /** The C library keeps what the compiler and direct buffers have freed. */
  private static void trimNativeMemory() {
    try {
      ManagementFactory.getPlatformMBeanServer()
          .invoke(
              new ObjectName("com.sun.management:type=DiagnosticCommand"),
              "systemTrimNativeHeap",
              new Object[0],
              new String[0]);
    } catch (JMException e) {
      LOG.debug("this JVM cannot trim its native memory: {}", e.toString());
    }
  }
}
