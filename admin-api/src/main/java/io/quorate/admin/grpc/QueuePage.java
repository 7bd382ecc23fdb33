package io.quorate.admin.grpc;

import io.quorate.admin.service.AdminSettings;
import io.quorate.admin.service.QueueFilter;
import io.quorate.admin.v1.ListQueuesRequest;
import io.quorate.admin.v1.ListQueuesResponse;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;

/** The page that a request asks for. */
record QueuePage(String vhost, Glob names, PageToken after, int size) {

  /** Refuses an invalid request with INVALID_ARGUMENT. */
  static QueuePage of(ListQueuesRequest request, SettingValues settings) {
    int size = size(request.getPageSize(), settings);
    PageToken after = PageToken.decode(request.getPageToken());
    return new QueuePage(request.getVhost(), Glob.parse(request.getNamePattern()), after, size);
  }

  /**
   * Takes one pass over all queues, and memory for the page alone.
   *
   * @param response gets the token of the next page, if there is one
   */
  List<QueueDefinition> select(
      List<QueueDefinition> all, QueueFilter filter, ListQueuesResponse.Builder response) {
    // The first queues after the token, the last of them on top. One more than the page shows
    // whether another page follows.
    PriorityQueue<QueueDefinition> lowest = new PriorityQueue<>(PageToken.ORDER.reversed());
    for (QueueDefinition queue : all) {
      if (!vhost.isEmpty() && !vhost.equals(queue.vhost())) {
        continue;
      }
      boolean room = lowest.size() <= size || PageToken.ORDER.compare(queue, lowest.element()) < 0;
      if (room && after.isBefore(queue) && names.matches(queue.name()) && filter.mayMatch(queue)) {
        lowest.add(queue);
        if (lowest.size() > size + 1) {
          lowest.remove();
        }
      }
    }
    List<QueueDefinition> page = new ArrayList<>(lowest);
    page.sort(PageToken.ORDER);
    if (page.size() > size) {
      page.remove(size);
      response.setNextPageToken(PageToken.after(page.get(size - 1)).encode());
    }
    return page;
  }

  private static int size(int requested, SettingValues settings) {
    int max = settings.get(AdminSettings.MAX_PAGE_SIZE);
    int defaultSize = Math.min(settings.get(AdminSettings.PAGE_SIZE), max);
    if (requested < 0) {
      throw Replies.invalid(
          "invalid page_size: expected 1 to %s, or 0 for the default of %s, got %s"
              .formatted(max, defaultSize, requested));
    }
    return requested == 0 ? defaultSize : Math.min(requested, max);
  }
}
