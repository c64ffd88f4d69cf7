package forward

import (
	"encoding/binary"
	"encoding/hex"
	"math/rand/v2"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// StatusClientLeft is recorded when the client left before its response began. The number is nginx's.
const StatusClientLeft = 499

// A Record describes a finished request.
type Record struct {
	Request *message.Request
	Start   time.Time
	Client  netip.AddrPort // behind trusted proxies, the address that they name; its port may be 0
	Site    *model.Site    // nil if no site has the host
	Rule    *model.Rule    // nil if the site's own actions applied
	Path    string         // decoded and cleaned

	Route *route.Request // as templates see it
	User  string         // the user that basic_auth has admitted

	Pool         string
	ServerName   string // IP:PORT or unix:PATH of the last server that was tried; empty if none was
	ServerStatus int    // of the last server's response; 0 if there was none
	Retries      int
	Cache        string // the cache's outcome; empty if the cache was not used

	Status            int
	BytesIn, BytesOut int64 // of the bodies; BytesOut is counted after gzip
	// Connect and FirstByte run from Start until there was a connection to the server, and until its response began.
	Connect, FirstByte, Total time.Duration
	Err                       error // why the request failed or its response was cut

	// Cut is true if the body broke off, and neither the client nor the end of an open stream explains that.
	Cut bool
	// Masked is true if the request failed with a 5xx, and an error page took its place. Status may be any.
	Masked     bool
	MaskedPool string // Pool at the time of that failure

	id string
}

// ID returns the request's ID, the value of {request_id}: 32 random hex digits.
func (r *Record) ID() string {
	if r.id == "" {
		r.id = string(r.AppendID(make([]byte, 0, 32)))
	}
	return r.id
}

// AppendID appends the request's ID without allocating. If nothing has called ID, it appends a new
// ID, and doesn't store it.
func (r *Record) AppendID(b []byte) []byte {
	if r.id != "" {
		return append(b, r.id...)
	}

	var random [16]byte
	binary.LittleEndian.PutUint64(random[:], rand.Uint64())
	binary.LittleEndian.PutUint64(random[8:], rand.Uint64())

	return hex.AppendEncode(b, random[:])
}
