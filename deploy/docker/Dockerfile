# The image of a node.
#
# compose.yaml builds it from the checkout and compiles the distribution. deploy/docker/build adds a finished distribution instead.
#
#   BUILDER  an image with a JDK 17 or newer and Maven; sh and tar are enough for a finished distribution
#   BASE     an image with a Java 17 or newer, bash and useradd; deploy/docker/make-base makes one without an image registry
#
# The target "rabbitmq" has the defaults of RabbitMQ's image: it starts as root, and guest can log in from other containers.
ARG BUILDER=maven:3-eclipse-temurin-25
ARG BASE=eclipse-temurin:25-jre

FROM ${BUILDER} AS distribution
WORKDIR /source
COPY . .
RUN ls quorate-*.tar.gz 2>/dev/null \
  || { mvn -B -ntp -Dmaven.test.skip -pl node -am package && mv node/target/quorate-*.tar.gz .; } \
  && mkdir /quorate && tar -xzf quorate-*.tar.gz -C /quorate --strip-components=1

FROM ${BASE} AS node
COPY --from=distribution /quorate /opt/quorate
RUN useradd --system --uid 10001 --home-dir /var/lib/quorate --create-home --shell /usr/sbin/nologin quorate \
  && { /opt/quorate/bin/make-aot-cache || echo "The image works without the cache."; }

# The user, the directories and the programs that a service written for RabbitMQ's image names. Any user can start a node.
COPY deploy/docker/start-node deploy/docker/run-as /opt/quorate/bin/
RUN groupadd --system --non-unique --gid 999 rabbitmq \
  && useradd --system --non-unique --uid 999 --gid rabbitmq --home-dir /var/lib/rabbitmq --shell /usr/sbin/nologin rabbitmq \
  && mkdir -p /etc/rabbitmq/conf.d /var/lib/rabbitmq/mnesia /opt/rabbitmq/sbin \
  && chmod 1777 /etc/rabbitmq /etc/rabbitmq/conf.d /var/lib/rabbitmq /var/lib/rabbitmq/mnesia /var/lib/quorate \
  && cd /opt/rabbitmq/sbin \
  && for name in rabbitmqctl rabbitmq-diagnostics rabbitmq-plugins rabbitmq-upgrade; do ln -s /opt/quorate/bin/rabbitmqctl $name; done \
  && ln -s /opt/quorate/bin/start-node rabbitmq-server \
  && cd /usr/local/bin \
  && ln -s /opt/rabbitmq/sbin/* /opt/quorate/bin/quorate . \
  && ln -s /opt/quorate/bin/start-node docker-entrypoint.sh \
  && mkdir /opt/quorate/stand-ins \
  && for name in nc wget curl; do ln -s ../bin/probe /opt/quorate/stand-ins/$name; done \
  && for name in gosu su-exec; do ln -s ../bin/run-as /opt/quorate/stand-ins/$name; done
# Without a locale Java 17 would misread a password beyond ASCII.
ENV PATH=$PATH:/opt/quorate/stand-ins LANG=C.UTF-8

# A container accepts connections from outside. Only published ports are reachable.
ENV QUORATE_BIND_HOST=0.0.0.0 \
    QUORATE_DATA_DIR=/var/lib/quorate/data
USER quorate
VOLUME /var/lib/quorate
# AMQP, AMQP over TLS, Raft and links, admin, HTTP API, health and metrics
EXPOSE 5672 5671 6671 7671 15672 15692
HEALTHCHECK --interval=5s --timeout=3s --start-period=60s CMD ["/opt/quorate/bin/rabbitmqctl", "health"]
ENTRYPOINT ["/opt/quorate/bin/start-node"]

FROM node AS rabbitmq
USER root
RUN echo 'loopback_users.guest = false' >/etc/rabbitmq/conf.d/10-defaults.conf
ENV QUORATE_AS_RABBITMQ=true

# The default target.
FROM node
