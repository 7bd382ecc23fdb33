package io.quorate.admin.grpc;

import io.quorate.admin.service.AdminSettings;
import io.quorate.admin.service.QueueFilter;
import io.quorate.admin.v1.ListQueuesRequest;
import io.quorate.raftqueue.api.QueueDefinition;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;

/**
 * One page of the requested queues. Takes one pass over all queues, and memory for the page alone.
 *
 * @param nextToken empty for the last page
 */
record QueuePage(List<QueueDefinition> queues, String nextToken) {

  /** Selects the page. Refuses an invalid request with INVALID_ARGUMENT. */
  static QueuePage of(
      List<QueueDefinition> all,
      ListQueuesRequest request,
      QueueFilter filter,
      SettingValues settings) {
    int size = size(request.getPageSize(), settings);
    PageToken after = PageToken.decode(request.getPageToken());
    Glob glob = Glob.parse(request.getNamePattern());
    // The first queues after the token, the last of them on top. One more than the page shows
    // whether another page follows.
    PriorityQueue<QueueDefinition> lowest = new PriorityQueue<>(PageToken.ORDER.reversed());
    for (QueueDefinition queue : all) {
      if (!request.getVhost().isEmpty() && !request.getVhost().equals(queue.vhost())) {
        continue;
      }
      boolean room = lowest.size() <= size || PageToken.ORDER.compare(queue, lowest.element()) < 0;
      if (room && after.isBefore(queue) && glob.matches(queue.name()) && filter.mayMatch(queue)) {
        lowest.add(queue);
        if (lowest.size() > size + 1) {
          lowest.remove();
        }
      }
    }
    List<QueueDefinition> page = new ArrayList<>(lowest);
    page.sort(PageToken.ORDER);
    if (page.size() <= size) {
      return new QueuePage(page, "");
    }
    page.remove(size);
    return new QueuePage(page, PageToken.after(page.get(size - 1)).encode());
  }

  /** Refuses an invalid request, before any look-up. */
  static void check(ListQueuesRequest request, SettingValues settings) {
    size(request.getPageSize(), settings);
    PageToken.decode(request.getPageToken());
    Glob.parse(request.getNamePattern());
  }

  private static int size(int requested, SettingValues settings) {
    int defaultSize =
        Math.min(settings.get(AdminSettings.PAGE_SIZE), settings.get(AdminSettings.MAX_PAGE_SIZE));
    if (requested < 0) {
      throw Replies.invalid(
          "invalid page_size: expected 1 to "
              + settings.get(AdminSettings.MAX_PAGE_SIZE)
              + ", or 0 for the default of "
              + defaultSize
              + ", got "
              + requested);
    }
    return requested == 0
        ? defaultSize
        : Math.min(requested, settings.get(AdminSettings.MAX_PAGE_SIZE));
  }
}
