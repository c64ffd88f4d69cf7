package htpasswd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

var client = netip.MustParseAddr("192.0.2.1")

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func listOf(t *testing.T, text string, fixed ...model.User) *List {
	path := filepath.Join(t.TempDir(), "users")
	write(t, path, text)
	return NewList(&model.BasicAuth{File: path, Users: fixed}, func(error) {})
}

// expect verifies NAME:PASSWORD.
func expect(t *testing.T, v *Verifier, l *List, login string, want error) {
	t.Helper()
	name, password, _ := strings.Cut(login, ":")
	if err := v.Verify(t.Context(), l, client, name, password); !errors.Is(err, want) {
		t.Errorf("%.20s: got %v, want %v", login, err, want)
	}
}

func TestFormsOfFiles(t *testing.T) {
	for name, text := range map[string]string{
		"comments":     "# staff\n\nann:{PLAIN}a:Ann, room 2\n#bob:{PLAIN}x\nbob:{PLAIN}b",
		"Notepad":      "\ufeffann:{PLAIN}a\r\nbob:{PLAIN}b\r\n",
		"PowerShell":   "\xff\xfe" + strings.Join(strings.Split("ann:{PLAIN}a\r\nbob:{PLAIN}b\r\n", ""), "\x00") + "\x00",
		"stray blanks": " ann:{PLAIN}a \nbob:{PLAIN}b\t\n",
	} {
		t.Run(name, func(t *testing.T) {
			v := NewVerifier()
			l := listOf(t, text)
			for login, want := range map[string]error{"ann:a": nil, "bob:b": nil, "ann:b": ErrWrong, "Ann:a": ErrWrong, "#bob:x": ErrWrong} {
				expect(t, v, l, login, want)
			}

			if problems := l.Problems(); problems != nil {
				t.Error(problems)
			}
		})
	}
}

func TestBadLinesAdmitNobodyAndSpareTheOthers(t *testing.T) {
	long := strings.Repeat("x", longestPassword)
	v := NewVerifier()
	l := listOf(t, "secret\nann:secret\nann:{PLAIN}a\n:{PLAIN}\nbob:{PLAIN}b\ncy:{PLAIN}c\nd\ne\nf:{PLAIN}"+long+"\ng:{PLAIN}x"+long,
		model.User{Name: "bob", Hash: "{PLAIN}fixed"})
	var warned []string
	l.warn = func(err error) { warned = append(warned, strings.TrimPrefix(err.Error(), l.settings.File)) }

	for login, want := range map[string]error{
		"ann:secret": ErrWrong, "ann:a": ErrWrong, ":": ErrWrong, "bob:b": ErrWrong, "bob:fixed": nil, "cy:c": nil, "f:" + long: nil, "g:x" + long: ErrWrong,
	} {
		expect(t, v, l, login, want)
	}

	want := []string{
		":1: the line admits nobody: expected NAME:HASH", ":2: the line admits nobody: " + ErrUnsupported.Error(),
		":3: the line admits nobody: an earlier user has the same name", ":4: the line admits nobody: expected NAME:HASH",
		":5: the line admits nobody: an earlier user has the same name",
	}

	if diff := cmp.Diff(want, warned); diff != "" || len(l.Problems()) != len(want) {
		t.Errorf("%d problems; warnings (-want +got):\n%s", len(l.Problems()), diff)
	}
}

func TestChangesCountAtOnce(t *testing.T) {
	v := NewVerifier()
	l := listOf(t, "ann:{PLAIN}a")
	path := l.settings.File

	expect(t, v, l, "ann:a", nil)
	write(t, path, "ann:{PLAIN}b") // perhaps within the same tick
	expect(t, v, l, "ann:a", ErrWrong)

	for deadline := time.Now().Add(time.Minute); l.current.Load().file == nil && time.Now().Before(deadline); {
		expect(t, v, l, "ann:b", nil)
	}

	if !l.holds(l.current.Load()) {
		t.Error("an unchanged file is read again")
	}

	write(t, path, "ann:{PLAIN}c")
	expect(t, v, l, "ann:b", ErrWrong)
	expect(t, v, l, "ann:c", nil)
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}

	problems := l.Problems()
	l.warn = func(err error) { problems = append(problems, err) }
	expect(t, v, l, "ann:c", fs.ErrNotExist)
	expect(t, v, l, "ann:c", fs.ErrNotExist)
	if len(problems) != 2 || !errors.Is(problems[0], fs.ErrNotExist) || !errors.Is(problems[1], fs.ErrNotExist) {
		t.Errorf("one problem and one warning: got %v", problems)
	}

	write(t, path, "")
	expect(t, v, l, "ann:c", ErrWrong)
}

// slowed makes each hash of the list take a second, and counts them. Read the count only while none runs.
func slowed(t *testing.T, l *List) (hashes map[*user]int) {
	all, err := l.users()
	if err != nil {
		t.Fatal(err)
	}

	var mu sync.Mutex
	hashes = map[*user]int{}
	for _, u := range all.all {
		matches := u.matches
		u.matches = func(password []byte) bool {
			time.Sleep(time.Second)
			mu.Lock()
			defer mu.Unlock()
			hashes[u]++
			return matches(password)
		}
	}

	return hashes
}

func TestWhatIsHashed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := NewVerifier()
		l := listOf(t, "ann:{PLAIN}a\nbob:{PLAIN}a\n")
		hashes := slowed(t, l)

		takes := func(what string, want time.Duration, times int, login string, result error) {
			start := time.Now()
			var all sync.WaitGroup
			for range times {
				all.Go(func() { expect(t, v, l, login, result) })
			}

			all.Wait()
			if time.Since(start) != want {
				t.Errorf("%s: took %v, want %v", what, time.Since(start), want)
			}
		}

		takes("a browser's first requests", time.Second, 6, "ann:a", nil)
		takes("another user", time.Second, 1, "bob:a", nil)
		takes("a wrong password", 2*time.Second, 2, "ann:b", ErrWrong)
		clear(hashes)
		takes("an unknown name with a user's password", 5*time.Second, 5, "eve:a", ErrWrong)
		if len(hashes) != 1 {
			t.Errorf("one unknown name took the time of %d users", len(hashes))
		}

		for i := range 20 {
			takes("other unknown names", time.Second, 1, fmt.Sprint(i, ":a"), ErrWrong)
		}

		if len(hashes) != 2 {
			t.Error("all unknown names take the time of one user")
		}

		write(t, l.settings.File, "ann:{PLAIN}a\n")
		takes("a proven password, after a change of the file", 0, 1, "ann:a", nil)
	})
}

func TestFloodDelaysOthersByOneHash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := NewVerifier()
		l := NewList(&model.BasicAuth{Users: []model.User{{Name: "ann", Hash: "{PLAIN}a"}, {Name: "bob", Hash: "{PLAIN}b"}}}, nil)
		v.slots = make(chan struct{}, 1)
		slowed(t, l)
		expect(t, v, l, "ann:a", nil)

		flooder := netip.MustParseAddr("2001:db8::")
		for v.laneOf(flooder) == v.laneOf(client) {
			v = &Verifier{slots: v.slots, lanes: v.lanes, seed: NewVerifier().seed}
		}

		results := make(chan error, 100)
		start := time.Now()

		for range cap(results) {
			flooder = flooder.Next()
			go func(from netip.Addr) { results <- v.Verify(t.Context(), l, from, "ann", "x") }(flooder)
		}

		synctest.Wait()
		expect(t, v, l, "ann:a", nil)
		if time.Since(start) != 0 {
			t.Errorf("a proven password took %v", time.Since(start))
		}

		expect(t, v, l, "bob:b", nil)
		if time.Since(start) != 2*time.Second {
			t.Errorf("a first login took %v", time.Since(start))
		}

		hashed := 0
		for range cap(results) {
			if !errors.Is(<-results, ErrBusy) {
				hashed++
			}
		}

		if hashed != 9 && hashed != 10 {
			t.Errorf("%d of the flood's passwords were hashed within %v", hashed, longestWait)
		}
	})
}

// TestGuessesTakeTurns: a guesser hangs up unless the answer comes at once, and so never waits for a hash.
func TestGuessesTakeTurns(t *testing.T) {
	for name, row := range map[string]struct {
		guesser netip.Addr
		busy    bool
	}{
		"from elsewhere":          {guesser: netip.MustParseAddr("203.0.113.1")},
		"from the user's address": {guesser: client},
		"while no slot is free":   {guesser: client, busy: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			v := NewVerifier()
			l := NewList(&model.BasicAuth{Users: []model.User{{Name: "ann", Hash: "{PLAIN}99"}}}, nil)
			slowed(t, l)
			expect(t, v, l, "ann:99", nil)

			if row.busy {
				v.slots = nil
			}

			var guesses sync.WaitGroup
			for guess := range 100 {
				ctx, hangUp := context.WithCancel(t.Context())
				guesses.Go(func() {
					if v.Verify(ctx, l, row.guesser, "ann", fmt.Sprint(guess)) == nil {
						t.Errorf("%s: the password was found in less than the time of one hash", name)
					}
				})

				time.Sleep(time.Millisecond)
				hangUp()
			}

			guesses.Wait()
			expect(t, v, l, "ann:99", nil)
		})
	}
}

func TestFastHashAllowsTenGuessesASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := NewVerifier()
		l := NewList(&model.BasicAuth{Users: []model.User{{Name: "ann", Hash: "{PLAIN}a"}, {Name: "bob", Hash: "{PLAIN}b"}}}, nil)
		start := time.Now()

		expect(t, v, l, "bob:b", nil)
		expect(t, v, l, "ann:x", ErrWrong)
		expect(t, v, l, "bob:b", nil)
		if took := time.Since(start); took != 0 {
			t.Errorf("a login, one typing error and a proven password took %v", took)
		}

		for guess := range 9 {
			expect(t, v, l, fmt.Sprint("ann:", guess), ErrWrong)
		}

		expect(t, v, l, "ann:a", nil)
		if took := time.Since(start); took != time.Second {
			t.Errorf("the eleventh guess was answered after %v, want 1s", took)
		}
	})
}

func TestProofIsForOneClient(t *testing.T) {
	var p proof
	password := quickHash{1}
	p.add(client, password)

	if !p.admits(client, password) || p.admits(client.Next(), password) {
		t.Error("want the password admitted at once, but only from the client that has sent it")
	}
}
