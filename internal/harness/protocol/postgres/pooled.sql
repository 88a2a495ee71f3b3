-- This script makes the advisory lock functions report each grant, as a notice that never reaches the
-- program. The server finds a built-in function by its number, so it has to be renamed, not replaced.
DO $$
DECLARE
    f record;
    tries boolean;
BEGIN
    FOR f IN SELECT oid::regprocedure AS id, proname AS name, pronargs = 1 AS single, pg_get_function_arguments(oid) AS arguments
             FROM pg_proc WHERE pronamespace = 'pg_catalog'::regnamespace AND proname ~ '^pg_(try_)?advisory_(xact_)?lock' LOOP
        tries := f.name ~ 'try';
        EXECUTE format('ALTER FUNCTION %s RENAME TO locksim_%s', f.id, f.name);
        EXECUTE format($create$
            CREATE FUNCTION pg_catalog.%s(%s) RETURNS %s STRICT LANGUAGE plpgsql AS $body$
            BEGIN
                PERFORM WHERE pg_catalog.locksim_%1$s(%4$s)::text <> 'false';
                IF FOUND THEN
                    RAISE INFO '{"name": "%%", "untilCommit": %5$s}', concat_ws(',', %4$s) USING ERRCODE = 'LS004';
                END IF;
                RETURN %6$s;
            END $body$ $create$,
            f.name, f.arguments, CASE WHEN tries THEN 'boolean' ELSE 'void' END, CASE WHEN f.single THEN '$1' ELSE '$1, $2' END,
            (f.name ~ 'xact')::text, CASE WHEN tries THEN 'FOUND' ELSE '' END);
    END LOOP;
END $$;
