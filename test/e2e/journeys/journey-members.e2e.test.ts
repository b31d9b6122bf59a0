import { journey } from '../support/stage.ts';

/** One tenant is upgraded, scaled, repaired and downgraded, while the same clients write and read. */
journey('journey-members').judgeLoad();
