# Removes what updates leave behind: the downloaded packages, and the kernels that apt no longer needs. It needs apt.sh.

kernels=$(apt-get --simulate autoremove | sed -n 's/^Remv \(linux-image-[0-9][^ ]*\) .*/\1/p')

# shellcheck disable=SC2086 # a list of names
[ -z "$kernels" ] || apt_get purge $kernels
apt_get clean
