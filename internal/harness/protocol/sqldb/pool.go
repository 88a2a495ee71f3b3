package sqldb

import (
	"errors"
	"slices"
	"sync"

	"locksim/internal/simulator/database"
)

// maxInstances bounds the runs that have a server of one product at one time.
const maxInstances = 4

// Shutdown stops the servers that are kept between runs, and removes their
// files. Without it, that happens just after the process has exited.
func Shutdown() (err error) {
	instances.Lock()
	defer instances.Unlock()
	for _, db := range instances.idle {
		err = errors.Join(err, db.Close())
	}
	instances.idle = nil
	return err
}

// pooled is an instance with what it was started from.
type pooled struct {
	Instance
	product *Product
	schema  string
	pooler  string
}

// pool keeps servers between runs, because starting one takes a second.
type pool struct {
	sync.Mutex
	idle []*pooled
	// busy holds a token for each instance in use. Every run takes its products in the same order, so none waits in a cycle.
	busy map[*Product]chan struct{}
}

// instances is shared by all runs of the process, because the bound is on the
// machine's resources and no value outlives the runs of a library's caller. Every
// run gets its instance with the initial data, so none can affect another.
var instances = pool{busy: map[*Product]chan struct{}{}}

func (p *pool) tokens(product *Product) chan struct{} {
	p.Lock()
	defer p.Unlock()
	if p.busy[product] == nil {
		p.busy[product] = make(chan struct{}, maxInstances)
	}
	return p.busy[product]
}

// take returns an instance with the initial data of a schema.
func (p *pool) take(product *Product, setup database.Setup) (*pooled, error) {
	p.tokens(product) <- struct{}{}
	if db := p.takeIdle(product, setup); db != nil {
		return db, nil
	}
	if db := p.takeReloadable(product); db != nil {
		db.schema = setup.Schema
		if err := db.Instance.(Reloadable).Load(setup.Schema); err != nil {
			return nil, errors.Join(err, p.discard(db))
		}
		return db, nil
	}
	db, err := product.Start(setup.Schema, false)
	if err != nil {
		<-p.tokens(product)
		return nil, err
	}
	started := &pooled{db, product, setup.Schema, setup.Pooler}
	if poolable, ok := db.(Poolable); ok && setup.Pooler != "" {
		if err := poolable.ReportGrants(); err != nil {
			return nil, errors.Join(err, p.discard(started))
		}
	}
	return started, nil
}

// takeForBuilding returns an instance whose schema may change. It is the pool's only if its product reloads.
func (p *pool) takeForBuilding(product *Product, setup database.Setup) (*pooled, error) {
	if product.Reloads {
		return p.take(product, setup)
	}
	db, err := product.Start(setup.Schema, true)
	return &pooled{Instance: db}, err
}

func (p *pool) takeReloadable(product *Product) *pooled {
	p.Lock()
	defer p.Unlock()
	i := slices.IndexFunc(p.idle, func(db *pooled) bool { return db.product == product })
	if i < 0 || !product.Reloads {
		return nil
	}
	db := p.idle[i]
	p.idle = slices.Delete(p.idle, i, i+1)
	return db
}

func (p *pool) takeIdle(product *Product, setup database.Setup) *pooled {
	p.Lock()
	defer p.Unlock()
	for i, db := range p.idle {
		if db.product == product && db.schema == setup.Schema && db.pooler == setup.Pooler {
			p.idle = slices.Delete(p.idle, i, i+1)
			return db
		}
	}
	return nil
}

// put takes back an instance that has no sessions.
func (p *pool) put(db *pooled) error {
	if err := db.Reset(); errors.Is(err, ErrSpoiled) {
		return p.discard(db)
	} else if err != nil {
		return errors.Join(err, p.discard(db))
	}
	p.Lock()
	defer p.Unlock()
	p.idle = append(p.idle, db)
	<-p.busy[db.product]
	return nil
}

// discard stops an instance whose state is not known.
func (p *pool) discard(db *pooled) error {
	<-p.tokens(db.product)
	return db.Close()
}
