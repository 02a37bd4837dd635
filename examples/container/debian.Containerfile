# A Debian image with Supvisors in place of Supervisor: docker build -t web -f examples/container/debian.Containerfile .
FROM docker.io/library/golang:1.27 AS build
WORKDIR /src
COPY . .
RUN make build

FROM docker.io/library/debian:stable-slim
RUN apt-get update && apt-get install -y --no-install-recommends nginx-light && rm -rf /var/lib/apt/lists/*
COPY --from=build /src/bin/supvisors /usr/local/bin/supervisord
COPY --from=build /src/bin/supervisorctl /usr/local/bin/
COPY examples/container/debian.conf /etc/supervisor/supervisord.conf
EXPOSE 80
ENTRYPOINT ["supervisord", "-c", "/etc/supervisor/supervisord.conf"]
