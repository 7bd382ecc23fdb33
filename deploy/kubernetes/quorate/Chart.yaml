apiVersion: v2
name: quorate
description: A message broker cluster for AMQP 0-9-1
version: 0.4.0
# Version 1.27 honours taints when it spreads pods.
kubeVersion: ">=1.27.0-0"
