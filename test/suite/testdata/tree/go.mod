module github.com/drover-lvs/drover

go 1.27.0
