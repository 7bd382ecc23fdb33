package io.quorate.admin.http;

import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.TenantOperations;
import io.quorate.admin.v1.ListTenantsResponse;

/** The tenants of a queue with fair turns. */
record TenantResource(Services services) implements Routes.Resource {

  @Override
  public void addTo(Routes routes) {
    routes
        .get(
            "/quorate/v1/queues/:vhost/:queue/tenants",
            Operation.LIST_TENANTS,
            "the tenants of a queue that have the most messages")
        .query("limit integer")
        .oneLater(
            ListTenantsResponse.class,
            call ->
                new TenantOperations(services, call.user(), call.vhost(), call.path("queue"))
                    .largest(call.wholeNumber("limit", 0)));
  }
}
