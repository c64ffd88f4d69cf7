package schedule

// heaviest returns the usable server with the highest weight that fit accepts. Ties go to the first.
func heaviest(servers []Server, fit func(Server) bool) (index int, ok bool) {
	for i, s := range servers {
		if s.usable() && fit(s) && (!ok || s.Weight > servers[index].Weight) {
			index = i
			ok = true
		}
	}

	return index, ok
}

// failover implements fo: always the usable server with the highest weight.
type failover struct{}

func (failover) Pick(servers []Server, _ Packet) (int, bool) {
	return heaviest(servers, func(Server) bool { return true })
}
func (failover) Changed(_, _ []Server) {}

// overflow implements ovf: the server with the highest weight, until it has more active connections than its weight,
// and then the next. So a server of weight w takes w+1 connections. When all are full, new connections are refused.
type overflow struct{}

func (overflow) Pick(servers []Server, _ Packet) (int, bool) {
	return heaviest(servers, func(s Server) bool { return s.Active <= uint32(s.Weight) })
}
func (overflow) Changed(_, _ []Server) {}
