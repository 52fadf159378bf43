/** Holds back single requests of the real client, so that workloads can provoke rare orders. */
package io.ringkv.lab.intercept;
