/** What a server process and a manager process have in common. */
@NullMarked
package io.ringkv.gateway.process;

import org.jspecify.annotations.NullMarked;
