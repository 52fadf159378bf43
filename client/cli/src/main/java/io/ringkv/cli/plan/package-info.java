/** Commands that show what a change of the cluster would cost, without making it. */
@NullMarked
package io.ringkv.cli.plan;

import org.jspecify.annotations.NullMarked;
