# Build this with tools/build/image. The build context is the unpacked distribution.
# Published ports do not reach loopback: give a gateway whose bootstrapAddress is localhost "bindAddress: 0.0.0.0".
# Allow time for draining: docker stop --time 30 (at least network.proxy.shutdownTimeout plus 10 s).

# Provides JDK 25 or later with jlink.
ARG JDK_IMAGE=eclipse-temurin:25.0.5.1_2-jdk-noble@sha256:c7eef3dfeb81468533ea48c67bddaa8c7ca916454259e4d0d734d12bcff8e125
# Provides a POSIX shell and utilities, glibc, zlib and libstdc++.
ARG BASE_IMAGE=debian:trixie-20261123-slim@sha256:8aa5a7bf5a1955bddbe7d74fcdd0b91ab30e74362a8b73af672b0481b35b44a0

FROM ${JDK_IMAGE} AS build
COPY . /opt/sluice
WORKDIR /opt/sluice
RUN bin/link-runtime
# The AOT caches are specific to the JDK that created them.
RUN rm -rf lib/*.aot bin/link-runtime bin/warm-up systemd && chmod -R a+rX,go-w .

FROM ${BASE_IMAGE}
COPY --from=build /opt/sluice /opt/sluice
# Kerberos and the JVM look the user up by ID.
RUN echo 'sluice:x:65532:65532::/tmp:/usr/sbin/nologin' >> /etc/passwd && echo 'sluice:x:65532:' >> /etc/group
ENV PATH=/opt/sluice/bin:/opt/sluice/runtime/bin:/usr/local/bin:/usr/bin:/bin LANG=C.UTF-8
LABEL org.opencontainers.image.title=Sluice org.opencontainers.image.licenses=Apache-2.0
# Numeric, so that Kubernetes can verify runAsNonRoot. The process writes only to /tmp, which must allow execution.
USER 65532:65532
# The script execs the JVM, which becomes PID 1 and receives SIGTERM.
ENTRYPOINT [ "/opt/sluice/bin/sluice" ]
CMD [ "proxy", "-c", "/etc/sluice/proxy.yaml" ]
