/**
 * What helps to find a fault: the audit log of the cluster, the archive for a bug report, the
 * checklist for production, and the ranked problems of queues.
 */
@NullMarked
package io.quorate.admin.service.diagnosis;

import org.jspecify.annotations.NullMarked;
