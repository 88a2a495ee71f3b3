package kubernetes

import (
	"encoding/json"
	"errors"
	"strings"

	"locksim/internal/harness/protocol/pb"
)

const (
	jsonType      = "application/json"
	protobufType  = "application/vnd.kubernetes.protobuf"
	protobufMagic = "k8s\x00"
)

// lease is a Lease object. It stays in the encoding that it was written in, so
// the fields that the server does not look at are preserved.
type lease struct {
	name, version, holder string
	// renewed is the encoded renewTime.
	renewed string
	// seconds is leaseDurationSeconds, or nil.
	seconds   *int64
	mediaType string
	// encode returns the object with the metadata that the server assigns.
	encode func(namespace, version string) (string, error)
}

func decodeLease(body []byte) (*lease, error) {
	if envelope, ok := strings.CutPrefix(string(body), protobufMagic); ok {
		return decodeProtobuf(pb.Message(envelope))
	}
	return decodeJSON(body)
}

func decodeProtobuf(envelope pb.Message) (*lease, error) {
	const (
		envelopeObject                       = 2
		leaseMeta, leaseSpec                 = 1, 2
		metaName, metaNamespace, metaVersion = 1, 3, 6
		specHolder, specSeconds, specRenewed = 1, 2, 4
	)
	object := envelope.Child(envelopeObject)
	meta, spec := object.Child(leaseMeta), object.Child(leaseSpec)
	if !envelope.Valid() || !object.Valid() || !meta.Valid() || !spec.Valid() {
		return nil, errors.New("malformed protobuf")
	}
	l := &lease{name: meta.Text(metaName), version: meta.Text(metaVersion),
		holder: spec.Text(specHolder), renewed: spec.Text(specRenewed), mediaType: protobufType}
	if seconds := spec.Ints(specSeconds); len(seconds) > 0 {
		l.seconds = &seconds[0]
	}
	l.encode = func(namespace, version string) (string, error) {
		assigned := meta.Without(metaNamespace, metaVersion) + pb.Text(metaNamespace, namespace) + pb.Text(metaVersion, version)
		stored := pb.Child(leaseMeta, assigned) + object.Without(leaseMeta)
		return protobufMagic + string(envelope.Without(envelopeObject)+pb.Child(envelopeObject, stored)), nil
	}
	return l, nil
}

func decodeJSON(body []byte) (*lease, error) {
	var known struct {
		Metadata struct{ Name, ResourceVersion string }
		Spec     struct {
			HolderIdentity, RenewTime string
			LeaseDurationSeconds      *int64
		}
	}
	var whole struct{ Metadata, Spec map[string]any }
	if json.Unmarshal(body, &known) != nil || json.Unmarshal(body, &whole) != nil || whole.Metadata == nil {
		return nil, errors.New("want a Lease in JSON or protobuf")
	}
	l := &lease{name: known.Metadata.Name, version: known.Metadata.ResourceVersion,
		holder: known.Spec.HolderIdentity, renewed: known.Spec.RenewTime, seconds: known.Spec.LeaseDurationSeconds, mediaType: jsonType}
	l.encode = func(namespace, version string) (string, error) {
		whole.Metadata["namespace"], whole.Metadata["resourceVersion"] = namespace, version
		text, err := json.Marshal(map[string]any{"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": whole.Metadata, "spec": whole.Spec})
		return string(text), err
	}
	return l, nil
}
