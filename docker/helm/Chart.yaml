apiVersion: v2
name: sherd
description: An erasure-coded storage cluster and cache
type: application
version: 0.1.0
kubeVersion: ">=1.29.0-0"
