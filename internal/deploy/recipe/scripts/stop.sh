# Stops the jobs and all of Drover.
rm -f /etc/cron.d/drover-site
command -v drover >/dev/null || exit 0
systemctl disable --now drover drover-console

# SIGINT, because at SIGTERM each agent would hand its work to the others.
systemctl disable drover-agent
systemctl kill --kill-who=main --signal=INT drover-agent || true
systemctl stop drover-agent drover-drain
