package lab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
)

// An Answer is one curl's outcome.
type Answer struct {
	Server  string `json:"server"` // who answered, empty if nobody did
	Code    string `json:"code"`   // HTTP status, "000" without an answer
	Bytes   string `json:"bytes"`  // of the body
	Seconds string `json:"seconds"`
	Error   string `json:"error,omitempty"`
}

// Failed reports whether the request got no response, or a status of 400 or more.
func (a Answer) Failed() bool { return a.Error != "" || a.Code >= "400" }

// URL returns the URL of path on the VIP of family, V4 or V6. An empty family selects the lab's first VIP. Its errors
// wrap ErrConfig.
func (l *Lab) URL(family Family, path string) (string, error) {
	if family == "" && len(l.Topology.VIPs) > 0 {
		family = V4
		if l.Config.Family == V6 {
			family = V6
		}
	}

	if family != V4 && family != V6 {
		return "", fmt.Errorf("%w: family %q: expected v4 or v6", ErrConfig, family)
	}

	vip := l.Topology.VIP(family)
	if !vip.IsValid() {
		return "", fmt.Errorf("%w: lab %q has no %s addresses", ErrConfig, l.Config.Name, family)
	}

	host := vip.String()
	if vip.Is6() {
		host = "[" + host + "]"
	}

	return "http://" + host + "/" + strings.TrimPrefix(path, "/"), nil
}

// Curl requests url once, with curl in the client's namespace. A failed request is reported in Answer.Error. Curl
// returns an error only if curl can't run or prints something unexpected.
func (l *Lab) Curl(ctx context.Context, url string) (Answer, error) {
	if _, err := exec.LookPath("curl"); err != nil {
		return Answer{}, errors.New("curl is not installed (apt-get install curl)")
	}

	const form = "%header{x-server}\t%{http_code}\t%{size_download}\t%{time_total}"
	out, err := l.Exec(ctx, Client, "curl", "--silent", "--show-error", "--globoff", "--noproxy", "*",
		"--connect-timeout", "3", "--max-time", "30", "--output", "/dev/null", "--write-out", form, url)

	exit := (*exec.ExitError)(nil)
	if err != nil && !errors.As(err, &exit) {
		return Answer{}, err
	}

	fields := strings.Split(string(out), "\t")
	if len(fields) != 4 {
		return Answer{}, cmp.Or(err, fmt.Errorf("curl printed %q", out))
	}

	answer := Answer{Server: fields[0], Code: fields[1], Bytes: fields[2], Seconds: fields[3]}
	if err != nil {
		_, answer.Error, _ = strings.Cut(err.Error(), "curl: ")
	}

	return answer, nil
}

// A Tally counts the answers of one server.
type Tally struct {
	Server  string `json:"server"`
	Answers int    `json:"answers"`
}

// Count returns the number of answers from each server, sorted by name. It leaves out failed requests.
func Count(answers []Answer) []Tally {
	tallies := []Tally{}
	for _, a := range answers {
		if a.Failed() {
			continue
		}

		i, found := slices.BinarySearchFunc(tallies, a.Server, func(t Tally, name string) int {
			return cmp.Compare(t.Server, name)
		})
		if !found {
			tallies = slices.Insert(tallies, i, Tally{Server: a.Server})
		}

		tallies[i].Answers++
	}

	return tallies
}
