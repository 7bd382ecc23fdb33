/**
 * Classes that the packages of the admin server and the command line share. Depends on no other
 * package of Quorate.
 */
@NullMarked
package io.quorate.admin;

import org.jspecify.annotations.NullMarked;
