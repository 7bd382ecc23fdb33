# Uses each module of the collection community.rabbitmq. compare.py sets the variables.
- hosts: localhost
  connection: local
  gather_facts: false
  collections: [community.rabbitmq]
  vars:
    api: &api {login_host: 127.0.0.1, login_port: "{{ api_port }}"}
  tasks:
    - name: plugin
      rabbitmq_plugin: {names: rabbitmq_random_exchange, new_only: true}
    - name: feature flag
      rabbitmq_feature_flag: {node: "{{ node }}", name: khepri_db}
    - name: virtual host
      rabbitmq_vhost: {node: "{{ node }}", name: shop}
    - name: limits of a virtual host
      rabbitmq_vhost_limits: {node: "{{ node }}", vhost: shop, max_queues: 50}
    - name: user
      rabbitmq_user:
        node: "{{ node }}"
        user: ann
        password: grüner Apfel
        update_password: always
        tags: monitoring,policymaker
        permissions: [{vhost: shop, configure_priv: '^orders\.', write_priv: .*, read_priv: .*}]
        topic_permissions: [{vhost: shop, exchange: amq.topic, write_priv: ^eu, read_priv: .*}]
    - name: limits of a user
      rabbitmq_user_limits: {node: "{{ node }}", user: ann, max_connections: 5, max_channels: 20}
    - name: policy
      rabbitmq_policy: {node: "{{ node }}", vhost: shop, name: short, pattern: '^orders\.', apply_to: queues, priority: "2", tags: {max-length: 5}}
    - name: parameter
      rabbitmq_parameter:
        node: "{{ node }}"
        vhost: shop
        component: federation-upstream
        name: unused
        value: '{"uri": "amqp://ann:secret@127.0.0.1", "expires": 60000}'
    - name: global parameter
      rabbitmq_global_parameter: {node: "{{ node }}", name: cluster_name, value: '"shop"'}
    - name: exchange
      rabbitmq_exchange: {<<: *api, name: events, type: topic}
    - name: queue
      rabbitmq_queue: {<<: *api, name: orders, arguments: {x-queue-type: quorum}}
    - name: binding
      rabbitmq_binding: {<<: *api, name: events, destination: orders, destination_type: queue, routing_key: "a b.#"}
    - name: message
      rabbitmq_publish: {url: "amqp://guest:guest@127.0.0.1:{{ amqp_port }}/%2F", exchange: events, routing_key: a b, body: hello}
    - name: no maintenance
      rabbitmq_upgrade: {node: "{{ node }}", action: revive}

    # compare.py has created these.
    - name: no old policy
      rabbitmq_policy: {node: "{{ node }}", name: old, state: absent}
    - name: no old user
      rabbitmq_user: {node: "{{ node }}", user: old, state: absent}
    - name: no old virtual host
      rabbitmq_vhost: {node: "{{ node }}", name: old, state: absent}
