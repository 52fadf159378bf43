/** Decides which pod the updater replaces next. Pure. */
package io.ringkv.app.updater.plan;
