# Runs the job $1, unless another server does. The function run_job has the jobs' commands.
: "${results?}" "${catch_up?}"

export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
if [ $# = 1 ]; then
    # A server that has missed a release has the wrong code.
    [ ! -x "$catch_up" ] || systemd-cat -t drover-cron "$catch_up" check || exit 0

    # The lock outlasts a quick job, or a server whose cron is a moment late would run it again.
    exec systemd-cat -t drover-cron drover lock -n -E 0 --min-hold 40s "cron/$1" -- "$0" "$1" locked
fi

install -D /dev/null "/run/drover-cron/$1"
trap 'rm -f "/run/drover-cron/$1"' EXIT
trap : TERM # the lock is lost: the job gets that signal too, and its status counts

run_job "$1"
status=$?

echo "$1 has ended with status $status"
mkdir -p "$results"
echo "$1 $(date +%s) $status" >"$results/$1"
