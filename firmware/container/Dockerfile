# An image that contains only the binary. Like the official memcached image, it takes
# memcached's flags, with or without the program's name:
#
#     docker build -t panda -f firmware/container/Dockerfile .
#     docker run -p 11211:11211 panda -m 1024
#     docker run -p 11211:11211 panda memcached -m 1024
#     docker run -p 6379:6379 -v panda:/var/lib/panda panda redis-server --protected-mode no
#     docker run --name db -p 3306:3306 -v panda:/var/lib/panda panda mysqld --datadir=/var/lib/panda
#     docker exec db panda sql 127.0.0.1:3306 -e "GRANT ALL ON shop.* TO app@'%' IDENTIFIED BY 'secret'"
#     docker run --entrypoint panda panda version
#     docker run -p 11211:11211 -v panda:/var/lib/panda panda -o panda_persist=log,panda_data=/var/lib/panda

FROM golang:1.26 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN CGO_ENABLED=0 go build -trimpath -o /panda ./appliance/cmd/panda
RUN sh firmware/container/rootfs.sh /panda >/root.tar && mkdir /image && tar -xpf /root.tar --numeric-owner -C /image

# image.sh reads this stage too.
FROM scratch
COPY --from=build /image /
ENV PATH=/usr/local/bin
USER 11211:11211
WORKDIR /var/lib/panda
EXPOSE 11211 6379 3306
# getopt skips arguments that are not flags, so "memcached" may precede the flags.
# A first argument of "redis-server", "mysqld", "serve" or "panda" runs that command instead.
ENTRYPOINT ["memcached"]
