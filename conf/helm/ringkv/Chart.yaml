apiVersion: v2
name: ringkv
description: A distributed key-value store with linearizable reads and writes
type: application
version: 0.8.0-SNAPSHOT
appVersion: 0.8.0-SNAPSHOT
