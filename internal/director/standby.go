package director

// standsBy reports whether a database server is out of a pool only because another one has the role.
func (d *Director) standsBy(p *poolState, server int) bool {
	for _, key := range p.checks[server] {
		if state := d.known[key]; !state.Up && !state.Last.StandsBy() {
			return false
		}
	}
	return !p.state.Servers[server].Alive
}
