/** What a user may do with the trash and with the queues of backups. */
@NullMarked
package io.quorate.admin.service.trash;

import org.jspecify.annotations.NullMarked;
