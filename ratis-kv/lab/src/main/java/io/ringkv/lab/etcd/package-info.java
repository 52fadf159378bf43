/** The lab's client of etcd's API. It never retries, so that each request is one operation of the history. */
package io.ringkv.lab.etcd;
