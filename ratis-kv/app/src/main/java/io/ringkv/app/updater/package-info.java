/** {@code ringkv updater}, which replaces the outdated pods of the Helm chart through the API of Kubernetes. */
package io.ringkv.app.updater;
