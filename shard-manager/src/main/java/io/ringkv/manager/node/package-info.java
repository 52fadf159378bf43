/** The decisions that let nodes form, grow and repair a cluster without an operator. Pure. */
@NullMarked
package io.ringkv.manager.node;

import org.jspecify.annotations.NullMarked;
