package recipe

import "github.com/drover-lvs/drover/internal/deploy/site"

// sshdGuard returns a script that fails if sshd would refuse a key of the user from one of the clients.
func sshdGuard(user, purpose string, clients []site.Machine) string {
	return vars{"user": user, "purpose": purpose, "clients": joinWords(addresses(clients))}.script("sshd-guard.sh")
}
