services:
  app:
    image: client
    init: true
    environment: [CONSUMER=compose]
    volumes: ["secrets:/run/secrets:ro"]
volumes:
  secrets:
    driver: conclave
    driver_opts: {grant: redis}
