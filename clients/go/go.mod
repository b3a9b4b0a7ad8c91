module concord

go 1.22
