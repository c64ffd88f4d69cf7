package clustercmd

import (
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/member"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/text/input"
)

// parseJoin returns the director's HOST:PORT and the token from the arguments of join. Its errors never quote a token.
func parseJoin(director, text string, stdin io.Reader) (address string, token cluster.Token, err error) {
	if _, err := cluster.ParseToken(director); err == nil {
		return "", token, usage.Errorf("expected the director first, and then the token")
	}

	host, port, err := net.SplitHostPort(director)
	if err != nil {
		host = strings.Trim(director, "[]")
		port = strconv.Itoa(member.DefaultPort)
	}

	if _, err := strconv.ParseUint(port, 10, 16); err != nil || host == "" || strings.ContainsAny(host, "/[] ") {
		return "", token, usage.Errorf("director %.40q: expected an address, such as 192.0.2.1", director)
	}

	if text == "-" {
		if text, err = input.ReadAll(stdin, input.MaxSecret); err != nil {
			return "", token, fmt.Errorf("the token on standard input: %w", err)
		}
	}

	if token, err = cluster.ParseToken(input.Text(text)); err != nil {
		return "", token, usage.Errorf("%v", err)
	}

	return net.JoinHostPort(host, port), token, nil
}
