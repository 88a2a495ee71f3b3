// Leader is a controller that writes a report while it leads. It is correct
// unless -bug selects a mistake.
package main

import (
	"context"
	"flag"
	"log"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coordination "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

var (
	bug        = flag.String("bug", "", "release-on-cancel or ignore-context")
	kubeconfig = flag.Bool("kubeconfig", false, "use $KUBECONFIG instead of the in-cluster configuration")
	timeout    = flag.Duration("timeout", 5*time.Second, "the timeout of each API request, or 0 for none")
	markers    = flag.Bool("markers", false, "log lock markers")
)

func main() {
	flag.Parse()
	config, err := loadConfig()
	if err != nil {
		log.Fatal(err)
	}
	config.Timeout = *timeout
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	election := leaderelection.LeaderElectionConfig{
		Lock: &resourcelock.LeaseLock{
			LeaseMeta:  metav1.ObjectMeta{Namespace: "default", Name: "report"},
			Client:     coordination.NewForConfigOrDie(config),
			LockConfig: resourcelock.ResourceLockConfig{Identity: os.Getenv("POD_NAME")},
		},
		LeaseDuration:   15 * time.Second,
		RenewDeadline:   10 * time.Second,
		RetryPeriod:     2 * time.Second,
		ReleaseOnCancel: *bug == "release-on-cancel",
		Callbacks: leaderelection.LeaderCallbacks{
			OnStartedLeading: lead,
			OnStoppedLeading: func() { log.Print("no longer the leader") },
		},
	}
	for ctx.Err() == nil { // RunOrDie returns when the lease is lost.
		leaderelection.RunOrDie(ctx, election)
	}
}

func loadConfig() (*rest.Config, error) {
	if *kubeconfig {
		return clientcmd.BuildConfigFromFlags("", os.Getenv("KUBECONFIG"))
	}
	return rest.InClusterConfig()
}

func lead(ctx context.Context) {
	if *bug == "ignore-context" {
		ctx = context.Background()
	}
	if *markers {
		log.Print("lock: acquired report")
		defer log.Print("lock: release report")
	}
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(3 * time.Second):
		}
		response, err := http.Post("http://reports/latest", "text/plain", nil)
		if err != nil {
			log.Print(err)
			continue
		}
		response.Body.Close()
	}
}
