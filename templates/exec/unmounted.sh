#!/bin/sh
# Prints the mount point above $1 that is configured but not mounted. The disk would later hide what is written there.
unmounted_above() {
  { findmnt --fstab -ln -o TARGET; sed -n 's/^Where=//p' /etc/systemd/system/*.mount; } 2>/dev/null | while IFS= read -r point; do
    case $point in /?*) ;; *) continue ;; esac
    case $(readlink -m "$1")/ in "$(readlink -m "$point")"/*) mountpoint -q "$point" || printf '%s\n' "$point" ;; esac
  done | head -n 1
}
