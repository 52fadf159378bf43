/** Handles operators' commands and queries. */
@NullMarked
package io.ringkv.manager.control.admin;

import org.jspecify.annotations.NullMarked;
