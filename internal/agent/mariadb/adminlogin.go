package mariadb

import "net/netip"

// AdminLogin returns how to log in at the local server's admin port, which has room while clients
// use up max_connections.
func (c *Config) AdminLogin() (address netip.AddrPort, user, password string, err error) {
	cluster, err := Open(*c, nil)
	if err != nil {
		return netip.AddrPort{}, "", "", err
	}

	address = netip.AddrPortFrom(cluster.self.Address, uint16(c.AdminPort))
	return address, adminAccount, cluster.secret.password(adminAccount), nil
}
