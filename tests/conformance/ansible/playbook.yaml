# With state=present, creates one object of each kind. With state=absent, removes them, those in the vhost first.
- hosts: all
  gather_facts: false
  collections: [community.rabbitmq]
  vars:
    api: &api {login_port: "{{ port }}", login_user: "{{ user }}", login_password: "{{ password }}", vhost: shop,
               state: "{{ state }}"}
  tasks:
    - name: vhost
      rabbitmq_vhost: {name: shop}
      when: state == "present"
    - name: permissions of the administrator
      rabbitmq_user: {user: "{{ user }}", tags: administrator, permissions: [
        {vhost: /, configure_priv: .*, write_priv: .*, read_priv: .*},
        {vhost: shop, configure_priv: .*, write_priv: .*, read_priv: .*}]}
      when: state == "present"
    - name: binding to remove
      rabbitmq_binding: &binding {<<: *api, name: events, destination: orders, destination_type: queue,
                                  routing_key: "order.#"}
      when: state == "absent"
    - name: limits of the user to remove
      rabbitmq_user_limits: {user: ann, state: absent}
      when: state == "absent"
    - name: user
      rabbitmq_user: {user: ann, password: secret, update_password: always, tags: "management,monitoring",
                      state: "{{ state }}",
                      permissions: [{vhost: shop, configure_priv: ^ann, write_priv: .*, read_priv: .*}],
                      topic_permissions: [{vhost: shop, exchange: amq.topic, write_priv: ^ann, read_priv: .*}]}
    - name: limits of the user
      rabbitmq_user_limits: {user: ann, max_connections: 5, max_channels: 10}
      when: state == "present"
    - name: limits of the vhost
      rabbitmq_vhost_limits: {vhost: shop, max_connections: 500, state: "{{ state }}"}
    - name: policy
      rabbitmq_policy: {name: short, vhost: shop, pattern: ^orders, apply_to: queues, tags: {max-length: 100},
                        state: "{{ state }}"}
    - name: parameter
      rabbitmq_parameter: {component: federation-upstream, name: far, vhost: shop, state: "{{ state }}",
                           value: ' {"uri": "amqp://127.0.0.1:1", "max-hops": 2}'}
    - name: global parameter
      rabbitmq_global_parameter: {name: team, value: ' {"name": "payments"}', state: "{{ state }}"}
    - name: only these plugins
      rabbitmq_plugin: {names: "rabbitmq_management,rabbitmq_federation,rabbitmq_event_exchange"}
      when: state == "present"
    - name: plugin to remove
      rabbitmq_plugin: {names: rabbitmq_event_exchange, state: disabled}
      when: state == "absent"
    - name: exchange
      rabbitmq_exchange: {<<: *api, name: events, exchange_type: topic}
    - name: queue
      rabbitmq_queue: {<<: *api, name: orders, message_ttl: 60000, arguments: {x-queue-type: quorum}}
    - name: binding
      rabbitmq_binding: *binding
      when: state == "present"
    - name: vhost to remove
      rabbitmq_vhost: {name: shop, state: absent}
      when: state == "absent"
