/**
 * What a change of policies or settings would remove from queues, and how to undo it. It uses
 * {@code service} and {@code service.trash}.
 */
@NullMarked
package io.quorate.admin.service.impact;

import org.jspecify.annotations.NullMarked;
