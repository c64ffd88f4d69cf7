# Updates the package lists, and defines apt_get. With $strict, a source that fails is an error.

# apt's daily jobs hold its locks on a machine that has just booted, and DPkg::Lock::Timeout covers neither dpkg nor the
# package lists.
when_unlocked() {
    for _ in $(seq 150); do
        if output=$("$@" 2>&1); then return; fi

        case $output in
        *'Could not get lock '* | *' locked by '*) sleep 2 ;;
        *) break ;;
        esac
    done

    printf '%s\n' "$output" >&2
    return 1
}

# Without --force-confold, dpkg asks about a configuration file that exists already.
apt_get() { when_unlocked apt-get -q -y --no-install-recommends -o Dpkg::Options::=--force-confold "$@"; }

# dpkg finishes an interrupted run first.
[ -z "$(dpkg --audit)" ] || when_unlocked dpkg --force-confold --configure -a
when_unlocked apt-get -q update ${strict:+--error-on=any}
