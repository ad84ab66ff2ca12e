# Metadata of the .deb and the .rpm: https://nfpm.goreleaser.com/docs/configuration/
# firmware/package.sh fills $STAGE, whose files come from firmware/install.sh.
name: panda
arch: ${ARCH}
platform: linux
version: ${VERSION} # nfpm writes 1.0.0-rc1 as 1.0.0~rc1, which sorts before 1.0.0
section: database
priority: optional
maintainer: Panda Bear Database <https://github.com/pandabeardb/panda/issues>
homepage: https://github.com/pandabeardb/panda
license: Apache-2.0
description: |-
  one server that replaces memcached, Redis and MySQL
  Panda Bear Database answers the clients of these servers as the originals do,
  from one static binary. The package does not start the service, because the
  original may still be using its port. To start it:
  systemctl enable --now panda
  Its web console and Prometheus metrics are then at http://127.0.0.1:8088.
  The manual is in /usr/share/doc/panda/docs.
suggests:
  - man-db
  - bash-completion
contents:
  - src: $STAGE/usr
    dst: /usr
    type: tree
  - dst: /etc/panda
    type: dir
  - src: $STAGE/etc/panda/panda.toml
    dst: /etc/panda/panda.toml
    type: config|noreplace
scripts:
  postinstall: firmware/deb/postinst
  preremove: firmware/deb/prerm
  postremove: firmware/deb/postrm
overrides:
  deb:
    depends:
      - passwd
deb:
  compression: xz
rpm:
  buildhost: localhost # the default, the host's name, is not reproducible
  compression: gzip # every version of rpm reads it
  requires:
    post:
      - /usr/sbin/useradd
      - /usr/bin/install
