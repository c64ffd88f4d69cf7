module github.com/drover-lvs/drover

go 1.26.0
