// Usage: subscribers-go SCOPE COUNT. It prints the setting "round" whenever all subscribers have got it.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"sync/atomic"

	"concord"
)

type settings struct{ Round int }

func main() {
	count, err := strconv.Atoi(os.Args[2])
	if err != nil {
		log.Fatal(err)
	}
	client, err := concord.NewClient()
	if err != nil {
		log.Fatal(err)
	}
	var calls atomic.Int64
	arrived := func(s settings) error {
		if calls.Add(1)%int64(count) == 0 {
			fmt.Println(s.Round)
		}
		return nil
	}
	for range count {
		_, err := concord.Subscribe[settings](context.Background(), client, os.Args[1], concord.OnChange(arrived))
		if err != nil {
			log.Fatal(err)
		}
	}
	fmt.Println("ready")
	select {}
}
