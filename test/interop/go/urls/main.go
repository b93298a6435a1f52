// Command urls says what etcd makes of URLs of members. It reads one JSON string a line, and prints for each what etcd would store, or an
// empty line for a URL that it refuses.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"

	"go.etcd.io/etcd/client/pkg/v3/types"
)

func main() {
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		var text string
		if err := json.Unmarshal(lines.Bytes(), &text); err != nil {
			panic(err)
		}
		urls, err := types.NewURLs([]string{text})
		if err != nil {
			fmt.Println()
			continue
		}
		stored, _ := json.Marshal(urls.StringSlice()[0])
		fmt.Println(string(stored))
	}
}
