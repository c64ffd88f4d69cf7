//go:build bench

package layer7

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

// The ways that refuse robots by a map of regular expressions, as public block lists do, and pass other requests on.
var (
	robots = robotNames(600)

	nginxRobots = nginx.
			with("upstream web", "map $http_user_agent $robot {\n"+robotLines("~*%s 1;\n")+"}\nupstream web").
			with("location / {", "if ($robot) { return 403; } location / {")

	droverRobots = drover.with("pool web\n", "pool web\nmap robot \"{header.User-Agent}\" {\n"+
		robotLines("regex %s 1 ignore_case\n")+"}\nwhen \"{map.robot}\" 1 {\nstatus 403\n}\n")
)

func robotNames(count int) (names []string) {
	random := rand.New(rand.NewPCG(1, 1))
	for range count {
		name := make([]byte, 6)
		for i := range name {
			name[i] = 'a' + byte(random.IntN(26))
		}

		names = append(names, string(name)+"bot")
	}

	return names
}

func robotLines(format string) string {
	var lines strings.Builder
	for _, name := range robots {
		fmt.Fprintf(&lines, format, name)
	}
	return lines.String()
}

// verifyRobots checks that the proxy refuses the last robot of the list.
func verifyRobots(t *testing.T, p *process, l load) {
	request := must.Get(http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+l.address(p)+l.path, nil))
	request.Host = host
	request.Close = true
	request.Header.Set("User-Agent", "Mozilla/5.0 (compatible; "+strings.ToUpper(robots[len(robots)-1])+"/2.1)")

	response := must.Get(new(http.Transport).RoundTrip(request))
	defer response.Body.Close()

	if response.StatusCode != http.StatusForbidden {
		t.Fatalf("a robot got %s", response.Status)
	}
}
