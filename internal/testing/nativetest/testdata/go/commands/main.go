// Commands runs the command in its arguments. Without any it runs several that only compute.
package main

import (
	"fmt"
	"log"
	"os"
	"os/exec"
	"strings"
	"sync"
)

func main() {
	if len(os.Args) > 1 {
		fmt.Println(exec.Command(os.Args[1], os.Args[2:]...).Run())
		return
	}
	pipeline()
	show(exec.Command("sh", "-c", "echo out; echo err >&2; exit 3"))

	placed := exec.Command("sh", "-c", "pwd; echo $WORD")
	placed.Dir, placed.Env = "/usr", []string{"WORD=hello"}
	show(placed)

	var group sync.WaitGroup
	for range 3 {
		count := exec.Command("wc", "-c")
		count.Stdin = strings.NewReader(strings.Repeat("more than a pipe holds", 10000))
		group.Go(func() { show(count) })
	}
	group.Wait()
}

func show(command *exec.Cmd) {
	output, err := command.CombinedOutput()
	fmt.Printf("%q %v\n", output, err)
}

func pipeline() {
	echo := exec.Command("/bin/echo", "abc")
	pipe, err := echo.StdoutPipe()
	if err != nil {
		log.Fatal(err)
	}
	if err := echo.Start(); err != nil {
		log.Fatal(err)
	}
	upper := exec.Command("tr", "a-z", "A-Z")
	upper.Stdin = pipe
	show(upper)
	fmt.Println(echo.Wait())
}
