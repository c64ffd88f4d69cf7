package status

// Clients says whether a director or a proxy has lately seen a client. Its own health checks and probes are no clients.
type Clients string

// The values of Clients. It is empty without a virtual service, for a director of 0.3.0 or earlier, and
// for a proxy of 0.4.0 or earlier.
const (
	ClientsSeen    Clients = "seen"
	ClientsNone    Clients = "none"
	ClientsStandby Clients = "standby" // none, because the director leaves all its VIPs to another
)

// Note returns the line that follows a good verdict if no client was seen, in English or Chinese.
// Otherwise it returns "".
func (c Clients) Note(chinese bool) string {
	switch {
	case c == ClientsNone && chinese:
		return "最近没有看到客户端；仅凭健康检查无法证明客户端能正常访问。"
	case c == ClientsNone:
		return "No client was seen lately, and checks alone don't prove that one gets through."
	case c == ClientsStandby && chinese:
		return "本机没有看到客户端；调度器处于备用状态时，这是正常的。"
	case c == ClientsStandby:
		return "No client was seen here, which is normal while this director stands by."
	}

	return ""
}
