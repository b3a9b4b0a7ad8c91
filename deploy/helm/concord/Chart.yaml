apiVersion: v2
name: concord
description: Configuration centre, service registry and coordination for microservices, with etcd's v3 API
# eng/release.sh sets both versions in the package.
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">=1.25.0-0"
