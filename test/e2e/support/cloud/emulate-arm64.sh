#!/bin/sh
# Usage: emulate-arm64.sh <root file system> <qemu-aarch64-static> <NAME=value>... <entry point>...
#
# The command of a task in the process runtime: runs an arm64 image under qemu-user, with the task's data volume.
# binfmt_misc starts qemu for every program that the image executes. Since Linux 6.7, a user namespace can have its own
# binfmt_misc, so nothing changes for the rest of the machine.
set -eu
if [ -z "${IN_NAMESPACE:-}" ]; then
  # Only this user exists in the namespace.
  chown "$(id -u)" "$NANNY_DATA_DIR"
  IN_NAMESPACE=1 exec unshare --user --map-root-user --mount /bin/sh "$0" "$@"
fi
root=$1
qemu=$2
shift 2

mount -t binfmt_misc binfmt_misc /proc/sys/fs/binfmt_misc
# An ELF file whose machine, at offset 18, is EM_AARCH64 (elf(5)). With F, the kernel opens qemu now, outside the root.
printf '%s' ":arm64:M:18:\\xb7\\x00::$qemu:F" >/proc/sys/fs/binfmt_misc/register

mount --rbind /dev "$root/dev"
mount --rbind /proc "$root/proc"
mount -t tmpfs tmpfs "$root/dev/shm"
mount --bind "$NANNY_DATA_DIR" "$root/var/lib/etcd"
chroot=$(command -v chroot)
while [ "${1#*=}" != "$1" ]; do
  export "$1"
  shift
done
exec "$chroot" "$root" "$@"
