/** The wrappers and tools through which a sabotage changes one behaviour of a server. */
@NullMarked
package io.ringkv.lab.sabotage.hook;

import org.jspecify.annotations.NullMarked;
