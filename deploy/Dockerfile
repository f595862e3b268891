# Small on purpose. No container engine is asked for by the build: a test carries out the steps one by one. From the root:
#   mvn package && docker build -f deploy/Dockerfile -t sluice app/target
# Stop it with the time that it needs: docker stop --time 30 (network.proxy.shutdownTimeout and 10 s).
FROM eclipse-temurin:25-jdk
ADD sluice-*.tar.gz /opt/
RUN ln -s /opt/sluice-* /opt/sluice && /opt/sluice/bin/warm-up && useradd --system sluice
USER sluice
# What waits for SIGTERM must be the first process: the script replaces itself by the JVM.
ENTRYPOINT [ "/opt/sluice/bin/sluice" ]
CMD [ "proxy", "-c", "/etc/sluice/proxy.yaml" ]
