package io.quorate.raftqueue.api.memory;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.OperatingSystemMXBean;
import com.sun.management.VMOption;
import java.lang.management.ManagementFactory;

/**
 * The limits of a JVM's memory.
 *
 * @param totalBytes of the machine or the container, or {@code -XX:MaxRAM} if that is less
 */
public record ProcessMemory(long heapBytes, long directBytes, long totalBytes) {

  /** The JVM, its direct buffers and the sockets of a thousand paused publishers need this. */
  private static final long ROOM_BYTES = 384L << 20;

  public static ProcessMemory ofThisJvm() {
    long heap = Runtime.getRuntime().maxMemory();
    long machine =
        ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
            ? system.getTotalMemorySize()
            : Long.MAX_VALUE;
    return new ProcessMemory(
        heap, option("MaxDirectMemorySize", heap), Math.min(machine, option("MaxRAM", machine)));
  }

  /** Whether so little is left beside the heap that saving memory comes before speed. */
  public boolean isTight() {
    return totalBytes - heapBytes < ROOM_BYTES;
  }

  private static long option(String name, long unlessGiven) {
    try {
      HotSpotDiagnosticMXBean vm =
          ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
      if (vm == null) {
        return unlessGiven;
      }
      VMOption option = vm.getVMOption(name);
      long bytes = Long.parseLong(option.getValue());
      return option.getOrigin() == VMOption.Origin.DEFAULT || bytes == 0 ? unlessGiven : bytes;
    } catch (IllegalArgumentException e) {
      return unlessGiven; // an embedded broker can run in a JVM other than HotSpot
    }
  }
}
