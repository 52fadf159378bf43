/** {@code ringkv hook}, whose commands are the jobs of the Helm chart. */
package io.ringkv.app.hook;
