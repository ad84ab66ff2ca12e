# `make image-test` boots the image in QEMU, and tests what these commands do to it.
skip 'apt-get install' 'downloads packages and a kernel'
skip 'mcopy' 'needs the image'
skip 'of=/dev/sdX' 'needs a real disk'
skip 'qemu-system-x86_64' 'needs the image and KVM'
skip 'dnsmasq' 'needs the image and a machine that boots from the network'
skip 'panda appliance status' 'needs a machine that runs the image'
skip 'panda appliance data' 'needs a machine that runs the image'
