# An image that contains only the binary; docs/containers.md describes it.
#
#     docker build -t panda -f firmware/container/Dockerfile .

FROM golang:1.27 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN CGO_ENABLED=0 go build -trimpath -o /panda ./appliance/cmd/panda
RUN sh firmware/container/rootfs.sh /panda >/root.tar && mkdir /image && tar -xpf /root.tar --numeric-owner -C /image

# image.sh reads this stage too.
FROM scratch
COPY --from=build /image /
# PANDA_CONTAINER turns on the official images' conventions (appliance/container).
ENV PATH=/usr/local/bin PANDA_CONTAINER=1
USER 11211:11211
WORKDIR /var/lib/panda
EXPOSE 11211 6379 3306
# The start period covers MySQL's initialization and crash recovery. It ends at the first success.
HEALTHCHECK --interval=5s --timeout=5s --start-period=3600s CMD ["panda", "healthcheck"]
# A first argument of "redis-server", "mysqld", "serve" or "panda" runs that command instead.
ENTRYPOINT ["memcached"]
