  {{name}}-{{id}}:
    image: {{image}}
    container_name: {{name}}-{{id}}
    hostname: {{host}}
    restart: unless-stopped
    # The JVM does not reap orphans, such as those of a killed "docker exec".
    init: true
    stop_grace_period: 60s
    entrypoint: [/bin/sh, /zkops/start.sh]
    command: [/docker-entrypoint.sh, zkServer.sh, start-foreground]
    environment:
      MEMBER_ID: "{{id}}"
      FILES: /member
      ZOOCFGDIR: {{confDir}}
      ZOO_CONF_DIR: {{confDir}}
      ZOO_DATA_DIR: {{dataDir}}
      ZOO_DATA_LOG_DIR: {{logDir}}
    volumes:
      - ../{{id}}:/member:ro
      - ./start-{{id}}.sh:/zkops/start.sh:ro
      - ./probe-{{id}}.sh:/zkops/probe.sh:ro
{{mounts}}
    networks:
      default:
        aliases: [{{host}}]
    # The port is published on loopback only. To choose another one, set the variable in the file .env of this directory.
    ports: ["127.0.0.1:{{publishedPort}}:{{clientPort}}"]
    ulimits:
      nofile: {{openFiles}}
    # This covers the heap, direct buffers and JVM overhead.
    mem_limit: {{memoryMib}}m
    healthcheck:
      test: [CMD, /bin/bash, /zkops/probe.sh, ready]
      interval: 10s
      timeout: 5s
      retries: 3
      # This allows for loading and synchronizing the data.
      start_period: {{startSeconds}}s
