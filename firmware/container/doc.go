// Package container holds the container image's build files, a Compose file, a Kubernetes manifest, and their tests.
// appliance/container is the image's entry point.
//
//	rootfs.sh        the root file system
//	Dockerfile       the image's settings, and the build with a container engine
//	image.sh         the same image without an engine; settings.awk reads the Dockerfile for it
//	compose.yaml     three nodes, with compose.toml
//	kubernetes.yaml  three nodes
//
// The long tier needs root. It runs the image without an engine: each container has its own namespaces, a read-only
// root file system and an unprivileged user. The containers share a bridge that has no route to any other network.
package container
