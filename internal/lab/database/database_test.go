package database

import (
	"os"
	"testing"

	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

func TestMain(m *testing.M) { os.Exit(leftover.Tests(m)) }

func TestRowsSurviveKill(t *testing.T) {
	if MySQL() == "" {
		need.Programs(t, "mariadb-install-db", "mariadbd")
	}

	s, err := Start(t.Context(), Options{Folder: t.TempDir()})
	must.NoError(t, err)
	defer s.Close()

	if _, err := s.SQL(t.Context(), "CREATE DATABASE a; CREATE TABLE a.t SELECT 7 AS n"); err != nil {
		t.Fatal(err)
	}

	s.Kill()
	must.NoError(t, s.Restart(t.Context()))

	got, err := s.SQL(t.Context(), "USE a; SELECT n, NULL FROM t; SELECT @@log_bin")
	if want := "7\tNULL\n1"; got != want || err != nil {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}
