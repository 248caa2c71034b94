apiVersion: v2
name: flotilla
description: A clustered event broker whose acknowledged events are fsynced by a majority
type: application
version: 0.3.0-SNAPSHOT
appVersion: "0.3.0-SNAPSHOT"
kubeVersion: ">=1.27.0-0"
keywords: [events, broker, streaming, raft, grpc]
