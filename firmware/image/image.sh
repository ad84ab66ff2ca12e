#!/bin/sh
# Builds the disk image of a machine that runs panda: image.sh PANDA FOLDER
#
#   FOLDER/panda.img       for a disk, a USB stick or a virtual machine's drive
#   FOLDER/panda.efi       the same system without a disk, for network boot
#   FOLDER/panda.update    for running machines: panda appliance update
#
# These files contain Debian's kernel, panda as the init process, and the tools that create and check file systems. The first
# build downloads Debian's packages into .cache/image. No step needs root or mounts anything.
# The script needs dpkg, apt, binutils, kmod, zstd, xz, dosfstools, mtools and sfdisk. `image.sh --check` only looks for them.
#
# CMDLINE is appended to the kernel's command line. IMAGE_KEY is the path of the key that signs updates. The key is
# created if it does not exist, and anyone who has it can update the machines.
set -eu
check() {
	for program in apt-get dpkg-deb objcopy /sbin/depmod zstd xz /sbin/mkfs.vfat mcopy /sbin/sfdisk; do
		command -v $program >/dev/null && continue
		echo "image: there is no $program. On Debian: apt-get install binutils dosfstools fdisk kmod mtools xz-utils zstd" >&2
		exit 69
	done
}
if [ "$1" = --check ]; then
	check
	exit
fi
panda=$1 out=$2
here=$(cd "$(dirname "$0")" && pwd)
cache=$here/../../.cache/image
key=${IMAGE_KEY:-${HOME:-$cache}/.config/panda/image.key}
: "${SOURCE_DATE_EPOCH:=$(git -C "$here" log -1 --format=%ct 2>/dev/null || echo 0)}"
export SOURCE_DATE_EPOCH TZ=UTC LC_ALL=C
if [ -n "$(find "$out/panda.img" -size +64M 2>/dev/null)" ]; then
	echo "image: $out/panda.img has been used as a machine's disk and holds its data; move it elsewhere" >&2
	exit 73
fi
check
packages="systemd-boot-efi e2fsprogs libext2fs2 libcom-err2 libblkid1 libuuid1 libc6 dosfstools"

# Drivers marked with + are loaded on every machine. Dependencies are added automatically.
files="+ext4 +crc32c_generic +vfat +nls_cp437 +nls_ascii +isofs +button +evdev"
disks="virtio_blk virtio_scsi nvme ahci ata_piix sd_mod sr_mod usb_storage uas xhci_pci ehci_pci mptsas mptspi megaraid_sas mpt3sas smartpqi hpsa vmw_pvscsi hv_storvsc xen_blkfront"
cards="virtio_net e1000 e1000e igb igc ixgbe ixgbevf i40e iavf ice bnxt_en mlx4_en mlx5_core tg3 r8169 vmxnet3 ena gve hv_netvsc xen_netfront"
others="virtio_pci virtio_rng lpc_ich i2c_i801 iTCO_wdt i6300esb sp5100_tco hpwdt softdog efivarfs"

if [ ! -d "$cache/root" ]; then
	rm -rf "$cache/new"
	mkdir -p "$cache/new"
	# Debian 12's original kernel is compressed with xz, and unpacking it takes longer than the rest of the boot.
	kernel=$(apt-cache depends linux-image-6.12-amd64 linux-image-amd64 2>/dev/null | sed -n 's/.*Depends: \(linux-image-[0-9][^ ]*\)$/\1/p' | head -n 1)
	# shellcheck disable=SC2086 # one word per package
	(cd "$cache/new" && apt-get download -q "$kernel" $packages) || {
		echo "image: cannot download Debian's packages; apt-get update may help" >&2
		exit 69
	}
	for package in "$cache/new/"*.deb; do dpkg-deb -x "$package" "$cache/new/root"; done
	/sbin/depmod -b "$cache/new/root" "$(ls "$cache/new/root/lib/modules")"
	mv "$cache/new/root" "$cache/root"
	rm -r "$cache/new"
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# A kernel panic restarts the machine. The kernel skips its cipher self-tests, which take a third of the boot time before
# panda starts. It also skips an unused key derivation, which would wait until all files are unpacked.
line="console=tty0 console=ttyS0 quiet panic=-1 nmi_watchdog=panic cryptomgr.notests initcall_blacklist=crypto_kdf108_init ${CMDLINE:-}"

cd "$here/../.."
go=${GO:-go}
"$go" run ./firmware/image/sign key "$key" >"$work/keys"
# shellcheck disable=SC2086 # one word per driver
version=$("$go" run ./firmware/image/initrd -root "$cache/root" -panda "$panda" -version "$("$panda" version | sed 's/^panda //; s/[^0-9A-Za-z.-].*//')" \
	-keys "$work/keys" -line "$line" -out "$work/initrd" $files $disks $cards $others)
zstd -q "-${ZSTD_CLEVEL:-19}" "$work/initrd" # lz4 would unpack in a third of the time, but the firmware would have to load 9 MB more

# A unified kernel image: systemd's stub with the kernel, its command line and its file system as sections, each at
# the next free page. Without --preserve-dates the program would contain its build time.
stub=$cache/root/usr/lib/systemd/boot/efi/linuxx64.efi.stub
printf '%s' "$line" >"$work/cmdline"
printf 'ID=panda\nNAME="Panda Bear Database"\nVERSION_ID=%s\n' "$version" >"$work/osrel"
at=$(objdump -h "$stub" | awk 'NF == 7 && $4 ~ /^0/ { print $4, $3 }' | sort | tail -n 1 | { read -r start size; echo $((0x$start + 0x$size)); })
set --
for section in osrel:"$work/osrel" cmdline:"$work/cmdline" linux:"$(ls "$cache/root/boot/vmlinuz-"*)" initrd:"$work/initrd.zst"; do
	file=${section#*:}
	at=$(((at + 4095) / 4096 * 4096))
	set -- "$@" --add-section ".${section%%:*}=$file" --change-section-vma ".${section%%:*}=$at"
	at=$((at + $(wc -c <"$file")))
done
objcopy --preserve-dates "$@" "$stub" "$work/panda.efi"

# One EFI system partition, with 4 MB free for settings. Any firmware can read FAT16, which can be smaller than FAT32
# and has larger clusters, so the system loads faster.
printf 'timeout 0\neditor no\n' >"$work/loader.conf"
printf 'title Panda Bear Database\nsort-key panda\nversion 0\nefi /panda/%s.efi\n' "$version" >"$work/entry"
cp firmware/image/machine.conf "$work/machine.conf"
touch -d "@$SOURCE_DATE_EPOCH" "$work"/*
sectors=$(($(wc -c <"$work/panda.efi") / 512 + 8192))
truncate -s "$((sectors * 512))" "$work/esp"
/sbin/mkfs.vfat -F 16 -s 8 -i 50420001 -n PANDA --invariant "$work/esp" >/dev/null
put() { mcopy -m -i "$work/esp" "$1" "::$2"; }
mmd -i "$work/esp" ::EFI ::EFI/BOOT ::loader ::loader/entries ::panda
put "$cache/root/usr/lib/systemd/boot/efi/systemd-bootx64.efi" EFI/BOOT/BOOTX64.EFI
put "$work/loader.conf" loader/loader.conf
put "$work/entry" "loader/entries/$version.conf"
put "$work/panda.efi" "panda/$version.efi"
put "$work/machine.conf" machine.conf
truncate -s "$(((2048 + sectors + 33) * 512))" "$work/disk" # 33 sectors for the backup partition table
/sbin/sfdisk -q "$work/disk" <<-END
	label: gpt
	label-id: 50420000-0000-4000-8000-000000000001
	start=2048, size=$sectors, type=C12A7328-F81F-11D2-BA4B-00A0C93EC93B, uuid=50420000-0000-4000-8000-000000000002, name="panda"
END
dd if="$work/esp" of="$work/disk" bs=1M seek=1 conv=notrunc,sparse status=none
mkdir -p "$out"
"$go" run ./firmware/image/sign "$version" "$key" "$work/panda.efi" "$out/panda.update"
mv "$work/disk" "$out/panda.img"
mv "$work/panda.efi" "$out/panda.efi"
echo "$version"
wc -c "$out"/panda.img "$out"/panda.efi "$out"/panda.update
