apiVersion: v2
name: jobboard
description: A replicated job queue, with TLS and tokens
type: application
version: 0.7.0
