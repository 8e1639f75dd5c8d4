# drover and droverd as a container image: drover-containers(7). `make image` builds it.
#
#   BASE      a Debian, or what is made from one
#   PROGRAMS  a directory of the build context with a drover and a droverd that were built for BASE: they
#             are taken as they are. Without it they are built here, from the sources.
#   VERSION   for the label
ARG BASE=docker.io/library/debian:12-slim

FROM ${BASE} AS build
ARG PROGRAMS=
WORKDIR /src
# The compiler comes first, so that it stays when the sources change.
COPY Makefile ./
COPY scripts/deps scripts/
COPY scripts/container scripts/container
RUN scripts/container/programs prepare
COPY . .
RUN scripts/container/programs put /out

FROM ${BASE}
COPY --from=build /out/packages /usr/share/drover/packages
RUN packages=$(cat /usr/share/drover/packages) && \
	if ! dpkg-query -W $packages >/dev/null 2>&1; then \
		apt-get update && \
		DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends $packages && \
		apt-get clean && \
		rm -rf /var/lib/apt/lists/*; \
	fi && \
	groupadd --gid 10001 drover && \
	useradd --uid 10001 --gid drover --home-dir /var/lib/drover --no-create-home --no-log-init drover && \
	install -d -o drover -g drover -m 750 /var/lib/drover
COPY --from=build /out/bin/ /usr/bin/
COPY LICENSE /usr/share/doc/drover/copyright

ARG VERSION=
LABEL org.opencontainers.image.title="drover" \
	org.opencontainers.image.description="Replicated SQL database: agent, command line and console" \
	org.opencontainers.image.version="${VERSION}" \
	org.opencontainers.image.licenses="MIT"

USER drover
ENV DROVER_AGENT_CONFIG=/var/lib/drover/agent.ini
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=5s --start-period=30s CMD ["droverd", "--health"]
CMD ["droverd"]
WORKDIR /var/lib/drover
VOLUME /var/lib/drover
