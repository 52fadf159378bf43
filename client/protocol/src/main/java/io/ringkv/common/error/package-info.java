/**
 * Error codes with stable numbers, the families that tell callers how to react, and the exception that carries them.
 *
 * <p>{@code docs/reference/errors.md} lists all codes; a test keeps it in sync with
 * {@link io.ringkv.common.error.ErrorCode}.
 */
@NullMarked
package io.ringkv.common.error;

import org.jspecify.annotations.NullMarked;
