package lvs

// The data path's capacity. ip_vs is limited only by memory.
const (
	MaxServers      = 8192    // per service: MAX_SERVERS of the BPF programs
	MaxTotalServers = 1 << 17 // summed over all services, including recently deleted servers
	MaxServices     = 1 << 17

	MaxLocalSets      = 1023 // different sets of local addresses, in all services together
	MaxLocalAddresses = 256  // per service, both families together
)
