# Metadata of the .deb: https://nfpm.goreleaser.com/docs/configuration/
# firmware/package.sh fills $STAGE, whose files come from firmware/install.sh.
name: panda
arch: ${ARCH}
platform: linux
version: ${VERSION}
section: database
priority: optional
maintainer: Panda Bear Database <https://github.com/pandabeardb/panda/issues>
homepage: https://github.com/pandabeardb/panda
license: Apache-2.0
description: |-
  one server that replaces memcached, Redis and MySQL 5.5
  Panda Bear Database answers the clients of these servers as the originals do,
  from one static binary. The package does not start the service, because the
  original may still be using its port. To start it:
  systemctl enable --now panda
  Its web console and Prometheus metrics are then at http://127.0.0.1:8088.
depends:
  - passwd
suggests:
  - man-db
  - bash-completion
contents:
  - src: $STAGE/usr
    dst: /usr
    type: tree
  - src: $STAGE/etc/panda/panda.toml
    dst: /etc/panda/panda.toml
    type: config|noreplace
scripts:
  postinstall: firmware/deb/postinst
  preremove: firmware/deb/prerm
  postremove: firmware/deb/postrm
deb:
  compression: xz
