/** What the nodes have recorded: the audit log of the cluster, and the archive for a bug report. */
@NullMarked
package io.quorate.admin.service.diagnosis;

import org.jspecify.annotations.NullMarked;
