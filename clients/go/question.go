package concord

import (
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"reflect"
	"sync"
)

// question asks whether the service would accept settings that are not published.
type question struct {
	snapshot
	ID string
}

// reply answers a question.
type reply struct {
	ID       string `json:"id"`
	Accepted bool   `json:"accepted"`
	Reason   string `json:"reason,omitempty"`
}

// validatorOf identifies the code that validates a T. The server asks one instance for each such text.
func validatorOf[T any]() string {
	return fmt.Sprintf("%08x%08x", programChecksum(), crc32.ChecksumIEEE([]byte(reflect.TypeFor[T]().String())))
}

// programChecksum is 0 if the executable cannot be read. The build info would not do: many builds have no revision.
var programChecksum = sync.OnceValue(func() uint32 {
	path, err := os.Executable()
	if err != nil {
		return 0
	}
	file, err := os.Open(path)
	if err != nil {
		return 0
	}
	defer file.Close()
	checksum := crc32.NewIEEE()
	if _, err := io.Copy(checksum, file); err != nil {
		return 0
	}
	return checksum.Sum32()
})
