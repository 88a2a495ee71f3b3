// Report counts a page in a transaction, under a lease that a unique index guards. With BUG=1 its release does not check the owner.
package main

import (
	"context"
	"crypto/rand"
	"errors"
	"log"
	"os"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
)

func main() {
	client, err := mongo.Connect(options.Client().ApplyURI(os.Getenv("MONGODB_URI")))
	if err == nil {
		err = run(context.Background(), client.Database("shop"))
	}
	if err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, db *mongo.Database) (err error) {
	turns := db.Collection("turns")
	if _, err := turns.Indexes().CreateMany(ctx, []mongo.IndexModel{
		{Keys: bson.M{"name": 1}, Options: options.Index().SetUnique(true)},
		{Keys: bson.M{"since": 1}, Options: options.Index().SetExpireAfterSeconds(10)},
	}); err != nil {
		return err
	}
	held, cancel := context.WithTimeout(ctx, 8*time.Second)
	defer cancel()
	mine := bson.M{"name": "report", "by": rand.Text()}
	_, err = turns.UpdateOne(held, mine, bson.M{"$currentDate": bson.M{"since": true}}, options.UpdateOne().SetUpsert(true))
	if mongo.IsDuplicateKeyError(err) {
		return nil
	} else if err != nil {
		return err
	}
	if os.Getenv("BUG") != "" {
		delete(mine, "by")
	}
	time.Sleep(time.Second)
	err = db.Client().UseSession(held, count(db.Collection("reports")))
	_, released := turns.DeleteOne(ctx, mine)
	return errors.Join(err, released)
}

func count(reports *mongo.Collection) func(context.Context) error {
	return func(ctx context.Context) error {
		_, err := mongo.SessionFromContext(ctx).WithTransaction(ctx, func(ctx context.Context) (any, error) {
			return reports.UpdateByID(ctx, 1, bson.M{"$inc": bson.M{"pages": 1}}, options.UpdateOne().SetUpsert(true))
		})
		return err
	}
}
