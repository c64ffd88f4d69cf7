#!/bin/sh
# Diverts the files of the package ipvsadm, whether it is installed now or later.
#
# They are below / on Debian 12 and below /usr on 13. With merged /usr that is one file by two names, which dpkg takes for
# two files. So both names are diverted, to different targets (DEP-17, M18).
set -e
paths='/sbin/ipvsadm /sbin/ipvsadm-save /sbin/ipvsadm-restore /lib/systemd/system/ipvsadm.service'

lists() { dpkg-query --listfiles "$1" 2>/dev/null | grep -qxF "$2"; } # lists PACKAGE PATH

# keep PATH COPY copies the file that ours will replace. "dpkg-divert --rename" would leave the machine without the command
# if the installation were interrupted.
keep() {
  if [ ! -f "$1" ] || [ -n "$(dpkg-divert --listpackage "$1")" ]; then return 0; fi
  case $(readlink "$1") in drover | ../lib/drover/ipvsadm) return 0 ;; esac # of "make install"
  if lists drover-ipvsadm "/usr${1#/usr}"; then return 0; fi
  cp -a --remove-destination "$1" "$2" || { rm -f "$2"; return 1; }
}

for path in $paths; do
  for name in "$path" "/usr$path"; do
    case $(dpkg-divert --listpackage "$name") in
      '' | drover-ipvsadm) ;;
      *) echo "drover-ipvsadm: $name is diverted already: see dpkg-divert --list" >&2; exit 1 ;;
    esac
  done
done

for path in $paths; do
  if lists ipvsadm "/usr$path"; then
    keep "/usr$path" "/usr$path.distrib-usr"
  else
    keep "$path" "$path.distrib" # Debian 12's, or one that was built from source
  fi
  dpkg-divert --quiet --package drover-ipvsadm --add --no-rename --divert "$path.distrib" "$path"
  dpkg-divert --quiet --package drover-ipvsadm --add --no-rename --divert "/usr$path.distrib-usr" "/usr$path"
done
