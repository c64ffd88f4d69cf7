#!/usr/bin/env bash
# install.sh: put Drover's files in their places. `make install` and the packages use it alike, so both have the same.
#
#   PROGRAM=FILE [IPVSADM_PROGRAM=FILE] PAGES=FOLDER [PREFIX=/usr] [DESTDIR=FOLDER] install.sh drover|drover-ipvsadm...
#
# PROGRAM is the binary to install, PAGES the folder with man pages and completions that "drover pages" wrote.
# IPVSADM_PROGRAM is cmd/ipvsadm of the same commit. It has the same BPF programs, so it belongs to the package drover.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
prefix=${PREFIX:-/usr}
to=${DESTDIR:-}$prefix

units() { # units FILE... : with the place of the program that they start
  local unit
  mkdir -p "$to/lib/systemd/system"
  for unit in "$@"; do
    sed "s:/usr/sbin/drover:$prefix/sbin/drover:; s:/usr/lib/drover:$prefix/lib/drover:" "$here/systemd/$unit" \
      >"$to/lib/systemd/system/$unit"
    chmod 644 "$to/lib/systemd/system/$unit"
  done
}

# What only acts where a file asks for it is part of each boot: nobody has to enable it.
wanted() { # wanted UNIT...
  local unit folder=$to/lib/systemd/system/multi-user.target.wants
  mkdir -p "$folder"
  for unit in "$@"; do ln -sf "../$unit" "$folder/$unit"; done
}

man_pages() {
  local page folder=$to/share/man/man8
  install -D -m 644 -t "$folder" "$PAGES"/man8/*
  for page in "$PAGES"/man8/*; do gzip -9 --no-name --force "$folder/${page##*/}"; done
}

install_drover() {
  local unit
  install -D -m 755 "$PROGRAM" "$to/sbin/drover"
  mkdir -p "$to/lib/drover"
  if [ -n "${IPVSADM_PROGRAM:-}" ]; then
    install -m 755 "$IPVSADM_PROGRAM" "$to/lib/drover/ipvsadm"
  else # drover answers to the name too, and the link replaces a small program of another version
    ln -sf ../../sbin/drover "$to/lib/drover/ipvsadm"
  fi
  ln -sf ../../sbin/drover "$to/lib/drover/keepalived" # ipvsadm-postinstall.sh links to it where keepalived is missing
  units drover.service drover-agent.service drover-console.service drover-drain.service drover-saved.service drover-realserver.service
  units drover-vip@.service
  units drover-proxy.service
  install -D -m 644 -t "$to/share/drover/logrotate" "$here/logrotate/drover-proxy" # the packages copy it to /etc
  install -D -m 644 -t "$to/lib/sysusers.d" "$here/sysusers/drover.conf"
  wanted drover-saved.service drover-realserver.service
  install -D -m 644 "$here/systemd/run-drover-bpf.mount.conf" "$to/lib/systemd/system/run-drover-bpf.mount.d/drover.conf"
  for unit in mariadb mysql mysqld; do
    install -D -m 644 "$here/systemd/mariadb.service.conf" "$to/lib/systemd/system/$unit.service.d/drover.conf"
    sed -i "s:/usr/sbin/drover:$prefix/sbin/drover:" "$to/lib/systemd/system/$unit.service.d/drover.conf"
  done
  install -D -m 644 -t "$to/share/doc/drover/examples" "$here"/examples/*
  install -D -m 644 -t "$to/share/drover/monitoring" "$here"/monitoring/*
  for folder in lib pages public sql; do # the site of the LAMP guide
    install -D -m 644 -t "$to/share/drover/shop/$folder" "$here/../internal/lab/lamp/shop/$folder"/*
  done
  install -D -m 644 -t "$to/share/doc/drover" "$here/licenses/copyright"
  install -D -m 644 -t "$to/share/licenses/drover" "$here"/licenses/*.txt # slim systems leave out share/doc
  man_pages
  install -D -m 644 "$PAGES/drover.bash" "$to/share/bash-completion/completions/drover"
  install -D -m 644 "$PAGES/drover.zsh" "$to/share/zsh/site-functions/_drover"
  install -D -m 644 "$PAGES/drover.zsh" "$to/share/zsh/vendor-completions/_drover" # Debian's
  install -D -m 644 "$PAGES/drover.fish" "$to/share/fish/vendor_completions.d/drover.fish"
}

install_drover-ipvsadm() {
  local name unit=$to/lib/systemd/system/ipvsadm.service
  mkdir -p "$to/sbin"
  for name in ipvsadm ipvsadm-save ipvsadm-restore; do
    # Another ipvsadm stays, and so does its unit.
    if [ -f "$to/sbin/$name" ] && [ ! -L "$to/sbin/$name" ]; then mv "$to/sbin/$name" "$to/sbin/$name.distrib"; fi
    ln -sf ../lib/drover/ipvsadm "$to/sbin/$name"
  done
  install -D -m 755 "$here/ipvsadm-service" "$to/lib/drover/ipvsadm-service"
  if [ -f "$unit" ] && ! grep -q /drover/ipvsadm-service "$unit"; then mv "$unit" "$unit.distrib"; fi
  units ipvsadm.service
  install -D -m 644 -t "$to/share/doc/drover-ipvsadm" "$here/licenses/copyright"
}

for package in "$@"; do "install_$package"; done
