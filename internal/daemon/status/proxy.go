package status

// RequestRates describe the requests that a proxy has finished in the last minute.
type RequestRates struct {
	Requests  uint64  `json:"requests"`
	PerSecond float64 `json:"requests_per_second"`
	BytesIn   float64 `json:"bytes_in_per_second"` // of the bodies
	BytesOut  float64 `json:"bytes_out_per_second"`

	Informational uint64 `json:"status_1xx"`
	Successful    uint64 `json:"status_2xx"`
	Redirected    uint64 `json:"status_3xx"`
	ClientErrors  uint64 `json:"status_4xx"`
	ServerErrors  uint64 `json:"status_5xx"`
	Left          uint64 `json:"client_left"` // before the response began

	// The percentiles of the time until the server's response began are estimates. They are 0 without requests.
	P50 float64 `json:"latency_p50_seconds"`
	P90 float64 `json:"latency_p90_seconds"`
	P99 float64 `json:"latency_p99_seconds"`
}

// SiteRates are the rates of one site of a proxy.
type SiteRates struct {
	Name    string `json:"name"`              // its first host name
	Failing bool   `json:"failing,omitempty"` // most of its clients get a status of 5xx
	RequestRates
}

// The bounds of the proxies in an agent's report.
const (
	MaxProxies    = 4
	MaxProxySites = 10
)

// A ProxySummary is the short status of a layer-7 proxy.
type ProxySummary struct {
	Name      string       `json:"name"`
	Recent    RequestRates `json:"last_minute"`
	Sites     []SiteRates  `json:"sites"`                // up to 10: the failing ones, then the busiest
	MoreSites int          `json:"more_sites,omitempty"` // how many others there are
}
