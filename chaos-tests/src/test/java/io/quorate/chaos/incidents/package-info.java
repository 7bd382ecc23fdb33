/**
 * Incidents that users of other brokers have reported, replayed on three nodes. They run only if
 * they are named. docs/contributing/chaos.md has their sources.
 */
@NullMarked
package io.quorate.chaos.incidents;

import org.jspecify.annotations.NullMarked;
