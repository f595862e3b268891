# Keep this file simple: a test executes its steps without a container engine. Build from the repository root:
#   mvn package && docker build -f deploy/Dockerfile -t sluice app/target
# Published ports do not reach loopback: give a gateway whose bootstrapAddress is localhost "bindAddress: 0.0.0.0".
# Allow time for draining: docker stop --time 30 (at least network.proxy.shutdownTimeout plus 10 s).
FROM eclipse-temurin:25-jdk
ADD sluice-*.tar.gz /opt/
RUN ln -s /opt/sluice-* /opt/sluice && /opt/sluice/bin/warm-up && useradd --system sluice
USER sluice
# The script execs the JVM, which becomes PID 1 and receives SIGTERM.
ENTRYPOINT [ "/opt/sluice/bin/sluice" ]
CMD [ "proxy", "-c", "/etc/sluice/proxy.yaml" ]
