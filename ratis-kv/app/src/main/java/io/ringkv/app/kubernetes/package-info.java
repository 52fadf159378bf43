/** A small client of the API of Kubernetes, for the pods of the Helm chart. */
package io.ringkv.app.kubernetes;
