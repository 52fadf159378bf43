/** The commands of the fault lab. */
package io.ringkv.lab.command;
