version: "2"

run:
  timeout: 10m
  build-tags:
    - kernel61
    - bench
    - packages
    - lamp
    - s3
    - twin
    - fleet
    - vitals
    - wrongclock

linters:
  default: none
  enable:
    - depguard
    - errcheck
    - govet
    - ineffassign
    - staticcheck
    - unused
  settings:
    errcheck:
      exclude-functions:
        # A terminal or pipe that is gone is noticed by the program's end, not at every line.
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
    staticcheck:
      checks:
        - all
        - -ST1000 # package comments stand in one file
        - -QF1008 # naming the embedded field can say more than leaving it out
    depguard:
      # The exact layers are kept by internal/layers_test.go; here are the coarse ones, and the
      # libraries that were chosen.
      rules:
        values:
          list-mode: strict
          files: ["**/internal/lvs/*.go", "**/internal/lvs/ipvsadm/*.go", "**/internal/lvs/schedule/*.go", "!$test"]
          allow: [$gostd, github.com/drover-lvs/drover/internal/lvs, github.com/drover-lvs/drover/internal/text]
        bpf:
          list-mode: lax
          files: ["!**/internal/datapath/pins/**", "!**/internal/datapath/loader/**", "!**/internal/datapath/attach/**", "!**/internal/datapath/*.go", "!**/internal/agent/realserver/**", "!**/test/**", "!$test"]
          deny:
            - pkg: github.com/cilium/ebpf
              desc: internal/datapath is the one owner of the director's BPF, internal/agent/realserver of the server's
        flushed:
          list-mode: lax
          files: ["!**/internal/sys/atomicfile/**"]
          deny:
            - pkg: github.com/google/renameio
              desc: internal/sys/atomicfile also flushes the folder
        chosen:
          list-mode: lax
          files: ["$all"]
          deny:
            - pkg: log$
              desc: log/slog, once, where an error is handled
            - pkg: io/ioutil
              desc: io and os have replaced it
            - pkg: github.com/pkg/errors
              desc: fmt.Errorf with %w
            - pkg: github.com/google/gopacket
              desc: github.com/gopacket/gopacket goes on where that one stopped
  exclusions:
    generated: strict
    paths:
      - _bpfel\.go$
    rules:
      # Most of what is closed was only read, or is given up; a writer's Close is checked by its author.
      - linters: [errcheck]
        text: "Error return value of `.*Close` is not checked"
      # Stored backups and the machines' records have X25519 keys, and older members of a cluster expect those.
      - linters: [staticcheck]
        text: "SA1019: filippo.io/age.(GenerateX25519Identity|ParseX25519Recipient|ParseRecipients) is deprecated"

formatters:
  enable:
    - gofumpt
  settings:
    gofumpt:
      module-path: github.com/drover-lvs/drover
  exclusions:
    generated: strict
    paths:
      - _bpfel\.go$

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
